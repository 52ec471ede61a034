package evaluate

import (
	"context"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net/netip"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"tribune/impl/api"
	"tribune/impl/gossip"
	"tribune/impl/host"
	"tribune/sim"
)

// member is a member of a gossip pool: a node whose process runs serf, or only memberlist.
type member struct {
	node      *sim.Node
	addr      netip.AddrPort
	transport *faultyTransport
	list      *memberlist.Memberlist // nil if the member runs serf
	serf      *serf.Serf
	relay     *relay        // forwards events in place of serf; set only by relayPool
	listed    []serf.Member // reused by members, whose results would otherwise be gigabytes of garbage in a large pool
}

const gossipPort = 7946

// startupPeriod is the mean time over which the members of a pool start.
const startupPeriod = 2 * time.Second

// pool holds the members of a gossip pool.
type pool []*member

// newPool starts members that know each other.
func newPool(w *sim.World, n int, start func(m *member, name string) error) (pool, error) {
	p, err := startPool(w, n, start)
	if err != nil {
		return nil, err
	}
	return p, p.introduceAll(w)
}

// startPool starts members one by one: start creates each member's serf or memberlist once its transport exists.
func startPool(w *sim.World, n int, start func(m *member, name string) error) (pool, error) {
	var p pool
	r := w.Stream("starts")
	for i := range n {
		// memberlist's tickers start with the member, regardless of its random initial delay, so members
		// that start together would gossip in lockstep.
		time.Sleep(time.Duration(r.Int64N(int64(2 * startupPeriod / time.Duration(n)))))
		ip := netip.AddrFrom4([4]byte{10, 1, byte(i >> 8), byte(i)})
		name := fmt.Sprintf("m%d", i+1)
		m := &member{node: w.AddNode(sim.NodeConfig{Name: name, Addrs: []netip.Addr{ip}}),
			addr: netip.AddrPortFrom(ip, gossipPort)}
		ready := make(chan error, 1)
		m.node.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
			err := m.listen(ctx, h.Network())
			if err == nil {
				err = start(m, name)
			}
			ready <- err
			<-ctx.Done()
			return nil
		})
		if err := <-ready; err != nil {
			return nil, fmt.Errorf("starting %s: %w", name, err)
		}
		p = append(p, m)
	}
	return p, nil
}

// listen opens the member's port. It uses the simulated network directly, since sockets of package net would take up
// much memory in a pool of thousands.
func (m *member) listen(ctx context.Context, n host.Network) error {
	streams, err := n.Listen(ctx, "tcp", m.addr.String())
	if err != nil {
		return err
	}
	packets, err := n.ListenPacket(ctx, "udp", m.addr.String())
	if err == nil {
		m.transport = newFaultyTransport(gossip.NewTransport(streams, packets, n.Dial, m.addr))
	}
	return err
}

// settle sleeps long enough for the broadcasts about new members to end.
func (p pool) settle() { time.Sleep(10*time.Second + time.Duration(len(p))*20*time.Millisecond) }

// introduceAll makes the other members join the first, so that all know each other. Gossip is filtered out meanwhile,
// since otherwise each member would gossip about every other one.
func (p pool) introduceAll(w *sim.World) error {
	for _, m := range p {
		m.transport.mu.Lock()
		m.transport.keep = func(message []byte) bool {
			switch message[0] {
			case suspectMsg, aliveMsg, deadMsg, userMsg:
				return false
			}
			return true
		}
		m.transport.mu.Unlock()
	}
	// The world schedules garbage collections by events and network traffic, which underestimate the memory that joins
	// allocate. So count the member records transferred, and collect explicitly.
	records := 0
	for range 2 { // in the first round a member discovers only earlier members
		for _, m := range p[1:] {
			if err := m.join(p[0]); err != nil {
				return err
			}
			m.dropAnnouncements()
			p[0].dropAnnouncements()
			if records += len(p); records > 20_000 {
				w.Live() // collects garbage
				records = 0
			}
		}
	}
	p.settle()
	for _, m := range p {
		if n := m.view().NumMembers(); n != len(p) {
			return fmt.Errorf("%s knows %d of %d members", m.node.Name(), n, len(p))
		}
		m.transport.mu.Lock()
		m.transport.keep = nil
		m.transport.mu.Unlock()
	}
	return nil
}

// view returns the member's view of the pool, from serf or from memberlist.
func (m *member) view() interface{ NumMembers() int } {
	if m.serf != nil {
		return serfMembers{m.serf}
	}
	return m.list
}

type serfMembers struct{ *serf.Serf }

func (s serfMembers) NumMembers() int { return s.NumNodes() }

// join makes the member join another one, from its own process.
func (m *member) join(to *member) error {
	done := make(chan error, 1)
	m.node.Go(func() {
		address := to.node.Name() + "/" + to.addr.String()
		var err error
		if m.serf != nil {
			_, err = m.serf.Join([]string{address}, true)
		} else {
			_, err = m.list.Join([]string{address})
		}
		done <- err
	})
	return <-done
}

// fire makes the member send an event.
func (m *member) fire(event string) error {
	if m.relay != nil {
		m.relay.fire(event)
		return nil
	}
	const encoding = 30 // bytes that serf adds to an event's name and payload
	return m.serf.UserEvent(event, make([]byte, eventSize-encoding-len(event)), false)
}

// tags returns the tags of a client agent at the member's address. Each refutation of a suspicion repeats them.
func (m *member) tags() map[string]string {
	tags := gossip.Tags("dc1", "00000000-0000-0000-0000-000000000000", "1.21.4", m.addr, "")
	tags[api.ReleaseTag] = "0.8.0"
	// A pool adds these once it knows its cluster.
	tags["cid"] = "0123456789abcdef"
	tags["labels"] = "1"
	return tags
}

// members lists the pool as the member sees it. Without serf, it lists only live members, and omits their tags;
// the result is then valid until the next call.
func (m *member) members() []serf.Member {
	if m.serf != nil {
		return m.serf.Members()
	}
	m.listed = m.listed[:0]
	for _, n := range m.list.Members() {
		m.listed = append(m.listed, serf.Member{Name: n.Name, Addr: n.Addr, Port: n.Port, Status: serf.StatusAlive})
	}
	return m.listed
}

// lanConfig returns memberlist's LAN configuration with the member's transport.
func (m *member) lanConfig(name string) *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Name = name
	c.Transport = m.transport
	c.BindAddr, c.BindPort = m.addr.Addr().String(), gossipPort
	c.AdvertiseAddr, c.AdvertisePort = c.BindAddr, c.BindPort
	c.EnableCompression = false // expensive, and useless for small messages
	c.Logger = log.New(io.Discard, "", 0)
	return c
}
