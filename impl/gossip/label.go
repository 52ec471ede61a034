package gossip

import (
	"encoding/binary"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/memberlist"
	"golang.org/x/time/rate"

	"tribune/impl/api/clusterid"
)

// A machine that moves to another cluster may keep its name and its address. memberlist would go on responding to the
// pings of its former cluster, and accept that cluster's events. So in a LAN pool, each message to a member carries the ID
// of the sender's cluster in memberlist's label header, and an agent of another cluster refuses it.
//
// memberlist's own setting for labels needs the same value on all members at once. Here the sockets add and remove the
// header, and only members that announce tagLabels get one, since earlier releases would drop the message.
//
// A join of a bare address has no label. It is refused after the exchange of member lists, which tells both sides why.
const tagLabels = "labels"

const (
	labelSize     = 8             // a clusterid.ID, big-endian
	labelOverhead = 2 + labelSize // with the header's type and length
)

// labels checks and adds the labels of a pool's messages.
type labels struct {
	clusters *clusters
	log      *slog.Logger
	warnings rate.Sometimes // a former cluster sends several messages a second
}

func newLabels(c *clusters, log *slog.Logger) *labels {
	return &labels{clusters: c, log: log, warnings: rate.Sometimes{Interval: time.Minute}}
}

// own returns the label of this agent's messages, or "" if it has no cluster.
func (l *labels) own() string {
	id := l.clusters.ownID()
	if !id.Known() {
		return ""
	}
	return string(binary.BigEndian.AppendUint64(nil, uint64(id)))
}

// forMember returns the label of a message to a member, which may be "".
func (l *labels) forMember(name string) string {
	if !l.clusters.readsLabels(name) {
		return ""
	}
	return l.own()
}

// check returns an error if label is that of another cluster.
func (l *labels) check(label string, from net.Addr) error {
	if len(label) != labelSize {
		return nil
	}
	own := l.clusters.ownID()
	theirs := clusterid.ID(binary.BigEndian.Uint64([]byte(label)))
	if !own.Excludes(theirs) {
		return nil
	}
	err := &clusterid.MismatchError{Agent: "the agent at " + from.String(), Got: theirs, Want: own}
	stranger := Stranger{Cluster: theirs}
	if from.Network() == "udp" { // a stream comes from another port
		stranger.Address = from.String()
	}
	l.clusters.meet(stranger)
	if own.Known() {
		l.warnings.Do(func() { l.log.Warn("this agent and another refuse each other's gossip", "error", err) })
	}
	return err
}

// labelingTransport adds labels to outgoing messages.
type labelingTransport struct {
	memberlist.NodeAwareTransport
	labels *labels
}

func (t labelingTransport) WriteToAddress(b []byte, to memberlist.Address) (time.Time, error) {
	b, err := memberlist.AddLabelHeaderToPacket(b, t.labels.forMember(to.Name))
	if err != nil {
		return time.Time{}, err
	}
	return t.NodeAwareTransport.WriteToAddress(b, to)
}

func (t labelingTransport) DialAddressTimeout(to memberlist.Address, timeout time.Duration) (net.Conn, error) {
	conn, err := t.NodeAwareTransport.DialAddressTimeout(to, timeout)
	if err != nil {
		return nil, err
	}
	if err := memberlist.AddLabelHeaderToStream(conn, t.labels.forMember(to.Name)); err != nil {
		_ = conn.Close() // not in use yet
		return nil, err
	}
	return conn, nil
}

// labeledPacketConn removes the labels of incoming packets, and drops the packets of other clusters.
type labeledPacketConn struct {
	net.PacketConn
	labels *labels
}

func (c labeledPacketConn) ReadFrom(b []byte) (int, net.Addr, error) {
	for {
		n, from, err := c.PacketConn.ReadFrom(b)
		if err != nil {
			return n, from, err
		}
		message, label, err := memberlist.RemoveLabelHeaderFromPacket(b[:n])
		if err != nil {
			continue // truncated
		}
		if c.labels.check(label, from) == nil {
			return copy(b, message), from, nil
		}
		// A label without a message tells the sender that it was refused. It gets no response itself.
		if own := c.labels.own(); own != "" && len(message) > 0 {
			refusal, _ := memberlist.AddLabelHeaderToPacket(nil, own) // fails only for a long label
			_, _ = c.WriteTo(refusal, from)                           // the next packet gets another
		}
	}
}

// labeledListener removes the labels of incoming streams, and fails the streams of other clusters.
type labeledListener struct {
	net.Listener
	labels *labels
}

func (l labeledListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &labeledConn{Conn: conn, labels: l.labels}, nil
}

// A labeledConn reads its label at the first Read, so that a silent peer does not hold up Accept.
type labeledConn struct {
	net.Conn
	labels  *labels
	message net.Conn // the stream after the label; nil before the first Read
	err     error
}

func (c *labeledConn) Read(b []byte) (int, error) {
	if c.message == nil && c.err == nil {
		var label string
		c.message, label, c.err = memberlist.RemoveLabelHeaderFromStream(c.Conn)
		if c.err == nil {
			c.err = c.labels.check(label, c.RemoteAddr())
		}
	}
	if c.err != nil {
		return 0, c.err
	}
	return c.message.Read(b)
}
