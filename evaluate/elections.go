package evaluate

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"time"

	"tribune/impl/consensus"
	"tribune/impl/host"
	"tribune/netmodel"
	"tribune/sim"
)

const (
	raftPort    = 8300
	raftTimeout = time.Second // T: hashicorp/raft's default heartbeat and election timeout
)

func serverAddress(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 2, 0, byte(i + 1)}) }

// The median one-way latencies between the servers.
const (
	lanLatency     = 250 * time.Microsecond // that of netmodel.LAN
	distantLatency = 30 * time.Millisecond
)

// writesBeforeCrash is enough for the followers' requests to get out of step, so that their logs may differ.
const writesBeforeCrash = 20

// A succession is a setting in which the leader of a raft group dies repeatedly.
type succession struct {
	servers int
	latency time.Duration
	writes  bool // writes are in flight when the leader dies
	silent  bool // the leader loses power, so that its port does not refuse connections; otherwise it is killed
	agent   bool // the servers run package consensus, and not hashicorp/raft alone
}

// successions returns the settings of hashicorp/raft. Each is also measured withAgent.
func successions() (all []succession) {
	for _, latency := range []time.Duration{lanLatency, distantLatency} {
		for _, writes := range []bool{false, true} {
			for _, servers := range []int{3, 5} {
				all = append(all, succession{servers: servers, latency: latency, writes: writes})
			}
		}
	}
	return all
}

// silentSuccessions returns the settings in which Tribune cannot elect early. hashicorp/raft never does, and so needs none.
func silentSuccessions() []succession {
	return []succession{
		{servers: 3, latency: lanLatency, silent: true, agent: true},
		{servers: 5, latency: lanLatency, silent: true, agent: true},
	}
}

func (s succession) withAgent() succession {
	s.agent = true
	return s
}

// name returns the name of the case.
func (s succession) name() string {
	if s.agent {
		return s.setting() + ", Tribune"
	}
	return s.setting()
}

// setting describes s, whichever code the servers run.
func (s succession) setting() string {
	name := fmt.Sprintf("%d servers", s.servers)
	if s.latency != lanLatency {
		name += fmt.Sprintf(", %d ms", s.latency.Milliseconds())
	}
	if s.writes {
		name += ", writes"
	}
	if s.silent {
		name += ", silent leader"
	}
	return name
}

func (s succession) network() netmodel.Model {
	if s.latency == lanLatency {
		return netmodel.LAN()
	}
	const sigma = .15 // as in netmodel.WAN
	return netmodel.Uniform{Called: "distant", Each: netmodel.Link{Latency: netmodel.LogNormal(s.latency, sigma)}}
}

// run measures elections. The series "times" has the time from a leader's death to the next leader, in units of T, and
// "terms" the number of terms that this took.
func (s succession) run(w *sim.World, count int) (Series, error) {
	g := s.startGroup(w)
	leader, err := g.awaitLeader()
	if err != nil {
		return nil, err
	}
	r := w.Stream("elections")
	upTo := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	series := Series{}
	for range count {
		// Long enough for the restarted server to catch up, and for timers to desynchronize.
		time.Sleep(5*raftTimeout + upTo(5*raftTimeout))
		for len(g.elected) > 0 {
			leader = <-g.elected
		}
		node := g.nodes[leader.server]
		if s.writes {
			for range writesBeforeCrash {
				node.Go(leader.write)
				time.Sleep(upTo(2 * s.latency)) // less than a round trip
			}
		}
		diedAt := w.Now()
		if s.silent {
			node.Crash()
		} else {
			node.Kill()
		}
		next, err := g.awaitLeader()
		if err != nil {
			return nil, err
		}
		series["times"] = append(series["times"], (w.Now()-diedAt).Seconds()/raftTimeout.Seconds())
		series["terms"] = append(series["terms"], float64(next.term-leader.term))
		g.start(leader.server)
		leader = next
	}
	return series, nil
}

// group is a raft group. Its slices have an element for each server.
type group struct {
	members []consensus.Server
	nodes   []*sim.Node
	openers []opener
	elected chan victory
}

// A victory is the start of a server's leadership.
type victory struct {
	server int
	term   uint64
	write  func() // must run on the server's node
}

func (s succession) startGroup(w *sim.World) *group {
	g := &group{elected: make(chan victory, 16)}
	for i := range s.servers {
		name := fmt.Sprintf("s%d", i+1)
		ip := serverAddress(i)
		g.members = append(g.members, consensus.Server{ID: name, Address: netip.AddrPortFrom(ip, raftPort).String()})
		g.nodes = append(g.nodes, w.AddNode(sim.NodeConfig{Name: name, Addrs: []netip.Addr{ip}}))
	}
	newOpener := libraryOpener
	if s.agent {
		newOpener = agentOpener
	}
	for i, m := range g.members {
		g.openers = append(g.openers, newOpener(m.ID, g.members))
		g.start(i)
	}
	return g
}

// start starts the process of server i.
func (g *group) start(i int) {
	g.nodes[i].Start(func(ctx context.Context, h host.Host, logger *slog.Logger) error {
		listener, err := h.Network().Listen(ctx, "tcp", g.members[i].Address)
		if err != nil {
			return err
		}
		r, err := g.openers[i](streamLayer{listener, h.Network()}, logger)
		if err != nil {
			return err
		}
		for {
			select {
			case won := <-r.leadership:
				if won {
					g.elected <- victory{i, r.term(), r.write}
				}
			case <-ctx.Done():
				return r.close()
			}
		}
	})
}

// awaitLeader waits for the next election. It fails if a server has failed, since the others would elect without it.
func (g *group) awaitLeader() (v victory, err error) {
	const limit = 100 * raftTimeout
	select {
	case v = <-g.elected:
	case <-time.After(limit):
		err = fmt.Errorf("no leader was elected within %v", limit)
	}
	for _, n := range g.nodes {
		err = errors.Join(err, n.Err())
	}
	return v, err
}

// timePerElection is the approximate processor time of a run for each of its elections.
const timePerElection = 25 * time.Millisecond

func electionCases(quick bool) (cases []Case) {
	seeds, count := 5, 100
	if quick {
		seeds, count = 2, 40
	}
	settings := silentSuccessions()
	for _, library := range successions() {
		settings = append(settings, library, library.withAgent())
	}
	for _, s := range settings {
		cases = append(cases, Case{
			Name: s.name(), Seeds: seeds, Model: s.network(), Usual: time.Duration(count) * timePerElection,
			Run: func(w *sim.World) (Series, error) { return s.run(w, count) },
		})
	}
	return cases
}
