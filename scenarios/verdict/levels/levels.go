// Package levels checks that the processes of a simulated world release their resources, as goleak does for
// tests. A server keeps running, so its resources must return to their initial level instead of zero.
//
// It checks three things at the end of a run, after the clients have stopped:
//
//   - The numbers of goroutines and TCP streams are not much higher than early in the run, when clients were active.
//   - No client's blocking query still waits on a watch channel of a server's state store.
//   - The memory that becomes free when the processes end is within a limit (memory.go).
package levels

import (
	"fmt"
	"slices"
	"time"

	"tribune/internal/text"
	"tribune/sim"
)

// Level is the resource usage of a process.
type Level struct {
	Goroutines int `json:"goroutines"` // including those of blocking queries
	Streams    int `json:"streams"`    // TCP streams that it has not closed
	Watched    int `json:"watched"`    // channels on which its clients' blocking queries wait
}

func (l Level) max(o Level) Level {
	return Level{max(l.Goroutines, o.Goroutines), max(l.Streams, o.Streams), max(l.Watched, o.Watched)}
}

// Kind is a group of nodes with the same role: each may reach the level that any of them had at the start.
type Kind struct {
	Name  string
	Nodes []*sim.Node
	// Watched returns the number of channels on which clients' blocking queries wait at a node. It may be nil.
	Watched func(*sim.Node) int
}

func (k Kind) level(n *sim.Node, goroutines int) Level {
	l := Level{Goroutines: goroutines, Streams: n.Stack().Streams()}
	if k.Watched != nil {
		l.Watched = k.Watched(n)
	}
	return l
}

// Levels holds the highest resource usage of any node, by kind, at the start and at the end of a run.
type Levels struct {
	Asked bool             // whether the final levels were measured
	Start map[string]Level // lacks the kinds without an initial sample
	End   map[string]Level
	Text  string // describes the excess, if there is any
}

const (
	// From and To delimit the period in which the initial levels are sampled. The caller of Sample counts the time so
	// that the cluster has a leader and its connections by then. An early fault ends the period before To.
	From, To = 3 * time.Second, 8 * time.Second
	// Limit is the time within which resources must be released. The blocking queries of disconnected clients may
	// last until their wait time expires.
	Limit = 90 * time.Second
	// Goroutines and Streams are the allowed growth of a level. PeerGoroutines and PeerStreams are added for each
	// server (see New). The allowance covers legitimate growth: a former leader keeps up to three idle streams
	// to each peer (raft's pool), which serves each with a goroutine; a leader runs a few background goroutines; and a
	// client agent keeps a gRPC connection, with six goroutines, to each server that it has used. A real leak exceeds
	// the allowance if it grows with each of hundreds of requests, connections or faults.
	Goroutines, Streams, PeerGoroutines, PeerStreams = 12, 4, 6, 4
	// ClientGoroutines and ClientStreams are the additional growth of a server for each client agent. Client
	// agents change their server every few minutes, and keep their connections to the former ones.
	ClientGoroutines, ClientStreams = 4, 1
)

// Watch samples the resource usage of processes. It is not safe for concurrent use.
type Watch struct {
	kinds   []Kind
	servers int
	start   map[string]Level
}

// New returns a Watch for the nodes of kinds, which keep connections to the given number of servers.
func New(servers int, kinds ...Kind) *Watch {
	return &Watch{kinds: kinds, servers: servers, start: map[string]Level{}}
}

// Sample raises the initial levels to the current ones. It does nothing outside the period from From to To. After a
// fault has been injected, it samples only if there is no sample yet. It skips a kind if one of its processes is down
// or was restarted. Call Sample about once a second.
func (w *Watch) Sample(now time.Duration, faultInjected bool) {
	if now < From || now > To || len(w.start) > 0 && faultInjected {
		return
	}
	current := w.highest()
	for _, k := range w.kinds {
		if !slices.ContainsFunc(k.Nodes, func(n *sim.Node) bool { return !n.Running() || n.Starts() > 1 }) {
			w.start[k.Name] = w.start[k.Name].max(current[k.Name])
		}
	}
}

// agents returns the number of client agents.
func (w *Watch) agents() (n int) {
	for _, k := range w.kinds {
		if k.Name == Agent {
			n += len(k.Nodes)
		}
	}
	return n
}

// highest returns the highest current level of any node, by kind.
func (w *Watch) highest() map[string]Level {
	current := map[string]Level{}
	for _, k := range w.kinds {
		for i, goroutines := range sim.CountGoroutines(k.Nodes) {
			current[k.Name] = current[k.Name].max(k.level(k.Nodes[i], goroutines))
		}
	}
	return current
}

// Released records the current levels in r as the final ones, and reports whether they are within the allowed growth.
// If not, it also describes the excess. Without an initial sample it checks only the watch channels.
func (w *Watch) Released(r *Levels) (bool, string) {
	r.Asked, r.Start, r.End = true, w.start, w.highest()
	r.Text = DescribeLeaks(r.Start, r.End, w.servers, w.agents())
	return r.Text == "", r.Text
}

// allowedGrowth returns the allowed growth of a level with these numbers of servers and client agents.
func allowedGrowth(kind string, servers, agents int) Level {
	g := Level{Goroutines: Goroutines + servers*PeerGoroutines, Streams: Streams + servers*PeerStreams}
	if kind == Server {
		g.Goroutines += agents * ClientGoroutines
		g.Streams += agents * ClientStreams
	}
	return g
}

// DescribeLeaks describes a level that has grown by more than is allowed with these numbers of servers and client
// agents, or a watch channel that is still in use. Kinds that were not measured at the start are only
// checked for watch channels. DescribeLeaks returns "" if all levels are acceptable.
func DescribeLeaks(start, end map[string]Level, servers, agents int) string {
	for _, kind := range []string{Server, Agent} {
		s, sampled := start[kind]
		e, g := end[kind], allowedGrowth(kind, servers, agents)
		if sampled && (e.Goroutines > s.Goroutines+g.Goroutines || e.Streams > s.Streams+g.Streams) {
			return fmt.Sprintf("%s has %v, but had %v at the start", DescribeKind(kind), e, s)
		}
		if e.Watched > 0 {
			return fmt.Sprintf("%s waits on %s after all clients have stopped", DescribeKind(kind),
				text.Count(e.Watched, "watch channel"))
		}
	}
	return ""
}

// The kinds of nodes.
const (
	Server = "server"
	Agent  = "agent"
)

// DescribeKind returns the noun phrase for one node of a kind, such as "a server", for messages.
func DescribeKind(kind string) string {
	if kind == Agent {
		return "a client agent"
	}
	return "a " + kind
}

// String lists the resources.
func (l Level) String() string {
	return fmt.Sprintf("%s, %s and %s", text.Count(l.Goroutines, "goroutine"), text.Count(l.Streams, "TCP connection"),
		text.Count(l.Watched, "watch channel"))
}
