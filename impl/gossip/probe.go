package gossip

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/serf/serf"

	"tribune/impl/api"
)

// probePings is the number of UDP pings of a probe. If 30% of all packets are lost, one probe in 3,000 loses them all.
const probePings = 12

// Probe reports whether an agent with the name of m responds at its address, whatever gossip says about it. It pings
// the agent over UDP and TCP, and takes less than twice the probe timeout.
func (p *Pool) Probe(ctx context.Context, m api.Member) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	target := endpointOf(m)
	interval := p.settings.ProbeTimeout / 16
	var responded atomic.Bool
	record := func(acknowledged bool) {
		if acknowledged {
			responded.Store(true)
			cancel()
		}
	}
	var pings sync.WaitGroup
	for i := 0; i < probePings && ctx.Err() == nil; i++ {
		pings.Go(func() { record(p.ping(target)) })
		if i == 1 { // most live members have responded by now, and cost no connection
			timeout := p.settings.ProbeTimeout + (probePings-2)*interval // ends with the last ping
			pings.Go(func() { record(p.pingTCP(target, timeout) == nil) })
		}
		select {
		case <-ctx.Done():
		case <-time.After(interval):
		}
	}
	pings.Wait()
	return responded.Load()
}

// endpointOf returns the name, address and port of m.
func endpointOf(m api.Member) serf.Member {
	return serf.Member{Name: m.Name, Addr: net.ParseIP(m.Addr), Port: m.Port}
}

// Reconnect exchanges member lists with a failed member in the background, as serf does with a random one twice a
// minute. A live member thereby learns of its reported failure, and refutes it. If too many exchanges are pending,
// Reconnect does nothing.
func (p *Pool) Reconnect(m api.Member) { p.exchangeLists(m.Name, serf.StatusFailed) }

// A reconnect is a pending exchange of member lists.
type reconnect struct {
	name   string
	status serf.MemberStatus
}

// exchangeLists queues an exchange with a member. It takes place only if the member then has the given status.
func (p *Pool) exchangeLists(name string, status serf.MemberStatus) {
	select {
	case p.reconnects <- reconnect{name, status}:
	default:
	}
}

// serveReconnects carries out the queued exchanges one at a time, since a list may be large, until ctx ends.
func (p *Pool) serveReconnects(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case r := <-p.reconnects:
			m, _ := p.find(r.name)
			if m.Status != r.status {
				continue
			}
			if _, err := p.serf.Memberlist().Join([]string{namedAddress(m)}); err != nil {
				p.log.Info("could not reconnect to a member", "member", m.Name, "error", err)
			}
		}
	}
}
