package gossip

import (
	"log/slog"
	"maps"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"tribune/impl/base/pack"
	"tribune/impl/gossip/position"
)

// pingVersion is the first byte of an ack's payload, serf's PingVersion. A position.Advertisement follows in
// msgpack: serf's coordinate and a field that serf ignores.
const pingVersion = 1

// pingDelegate estimates this member's coordinate from the acks of its probes. It replaces serf's own
// delegate and uses the same format.
type pingDelegate struct {
	position *position.Client
	others   *coordinateCache
	acked    *atomic.Int64 // see Pool.acked
	codec    *pack.Codec
	log      *slog.Logger
}

var _ memberlist.PingDelegate = pingDelegate{}

// AckPayload implements memberlist.PingDelegate.
func (p pingDelegate) AckPayload() []byte {
	c, err := p.codec.Encode(p.position.Advertisement())
	if err != nil {
		p.log.Error("could not encode the network coordinate", "error", err)
		return nil
	}
	return append([]byte{pingVersion}, c...)
}

// NotifyPingComplete implements memberlist.PingDelegate.
func (p pingDelegate) NotifyPingComplete(other *memberlist.Node, rtt time.Duration, payload []byte) {
	p.acked.Add(1)
	if len(payload) == 0 {
		return // a member without coordinates
	}
	if payload[0] != pingVersion {
		p.log.Error("unsupported network coordinate version", "member", other.Name, "version", payload[0])
		return
	}
	var advertised position.Advertisement
	if err := p.codec.Decode(payload[1:], &advertised); err != nil {
		p.log.Error("could not decode a network coordinate", "member", other.Name, "error", err)
		return
	}
	if err := p.position.Update(other.Name, advertised, rtt); err != nil {
		p.log.Debug("network coordinate refused", "member", other.Name, "error", err)
		return
	}
	p.others.put(other.Name, &advertised)
}

// withResets returns a copy of stats with coordinate_resets, which serf omits unless it computes the coordinate.
func withResets(stats map[string]string, resets int) map[string]string {
	stats = maps.Clone(stats)
	stats["coordinate_resets"] = strconv.Itoa(resets)
	return stats
}
