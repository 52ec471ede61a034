package evaluate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"tribune/impl/host"
	"tribune/netmodel"
	"tribune/sim"
)

// group is a raft group. Its leader is killed repeatedly.
type group struct {
	world   *sim.World
	servers []*sim.Node
	timeout time.Duration
	elected chan string // receives the name of each new leader
}

const (
	raftPort    = 8300
	raftTimeout = time.Second // T: hashicorp/raft's default heartbeat and election timeout
)

func serverAddress(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 2, 0, byte(i + 1)}) }

// streamLayer connects raft to the simulated network.
type streamLayer struct {
	net.Listener
	network host.Network
}

// Dial implements raft.StreamLayer.
func (s streamLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.network.Dial(ctx, "tcp", string(address))
}

// nopFSM is a state machine without state.
type nopFSM struct{}

func (nopFSM) Apply(*raft.Log) any                 { return nil }
func (nopFSM) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.New("there is no state") }
func (nopFSM) Restore(io.ReadCloser) error         { return nil }

// start starts a server with an empty log. Without bootstrap, as after a restart, the server gets the
// configuration from the leader.
func (g *group) start(i int, bootstrap bool) {
	n := g.servers[i]
	address := netip.AddrPortFrom(serverAddress(i), raftPort).String()
	n.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		listener, err := h.Network().Listen(ctx, "tcp", address)
		if err != nil {
			return err
		}
		logger := hclog.NewNullLogger()
		transport := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream: streamLayer{listener, h.Network()}, MaxPool: 3, Timeout: g.timeout, Logger: logger,
		})
		c := raft.DefaultConfig()
		c.LocalID = raft.ServerID(n.Name())
		c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = g.timeout, g.timeout, g.timeout/2
		c.Logger = logger
		leaderCh := make(chan bool, 16)
		c.NotifyCh = leaderCh
		store := raft.NewInmemStore()
		r, err := raft.NewRaft(c, nopFSM{}, store, store, raft.NewDiscardSnapshotStore(), transport)
		if err != nil {
			return err
		}
		if bootstrap {
			var all raft.Configuration
			for k, s := range g.servers {
				all.Servers = append(all.Servers, raft.Server{
					ID: raft.ServerID(s.Name()), Address: raft.ServerAddress(netip.AddrPortFrom(serverAddress(k), raftPort).String()),
				})
			}
			if err := r.BootstrapCluster(all).Error(); err != nil {
				return err
			}
		}
		for {
			select {
			case won := <-leaderCh:
				if won {
					g.elected <- n.Name()
				}
			case <-ctx.Done():
				return r.Shutdown().Error()
			}
		}
	})
}

// elections measures the time from a leader's death to the next leader, in units of T.
func elections(w *sim.World, servers, count int) (Series, error) {
	g := &group{world: w, timeout: raftTimeout, elected: make(chan string, 16)}
	for i := range servers {
		name := fmt.Sprintf("s%d", i+1)
		g.servers = append(g.servers, w.AddNode(sim.NodeConfig{Name: name, Addrs: []netip.Addr{serverAddress(i)}}))
	}
	for i := range servers {
		g.start(i, true)
	}
	r := w.Stream("elections")
	leader := <-g.elected
	s := Series{}
	for range count {
		// Long enough for the restarted server to catch up, and for timers to desynchronize.
		time.Sleep(5*g.timeout + time.Duration(r.Int64N(int64(5*g.timeout))))
		for len(g.elected) > 0 {
			leader = <-g.elected
		}
		killedAt := w.Now()
		w.Node(leader).Kill()
		next := <-g.elected
		s["times"] = append(s["times"], (w.Now()-killedAt).Seconds()/g.timeout.Seconds())
		for i, n := range g.servers {
			if n.Name() == leader {
				g.start(i, false)
			}
		}
		leader = next
	}
	return s, nil
}

func electionCases(quick bool) (cases []Case) {
	seeds, count := 10, 100
	if quick {
		seeds, count = 3, 40
	}
	for _, servers := range []int{3, 5} {
		cases = append(cases, Case{
			Name: fmt.Sprintf("%d servers", servers), Seeds: seeds, Model: netmodel.LAN(),
			Run: func(w *sim.World) (Series, error) { return elections(w, servers, count) },
		})
	}
	return cases
}
