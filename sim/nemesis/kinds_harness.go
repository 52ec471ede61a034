package nemesis

import (
	"fmt"

	"tribune/internal/text"
	"tribune/sim"
	"tribune/sim/trace"
)

// The kinds of faults that only cases of package harness have. Their names avoid verbs, which users give to their actions.
const (
	Cut      = "cut-stream"
	NoName   = "no-name"
	Truncate = "short-file"
)

// HarnessKinds returns the kinds Cut, NoName and Truncate, for Topology.Kinds.
func HarnessKinds() []Kind { return []Kind{cut(), noName(), truncate()} }

// cut ends connections within a message, where a reset would hardly ever fall.
func cut() Kind {
	return Kind{
		Name: Cut, Takes: []string{"target!", "rate!"},
		Effects:  LosesMessages | ReachesClients,
		noEffect: noPacket,
		begin: onEach(func(n *Nemesis, s Injection, node *sim.Node) func() {
			rng := n.world.Stream("cuts " + s.name() + " " + node.Name())
			stop := n.world.Net().CutStreams(node.Machine().Name(), s.Rate, rng)
			return func() {
				if stop() > 0 {
					n.markEffective(s)
				}
			}
		}),
		describe: func(s Injection, loc location) string {
			return fmt.Sprintf("connections of %s are reset in the middle of a segment, with probability %.3f", loc.target, s.Rate)
		},
		check:     func(c *checker) { c.probability("rate", c.fault.Rate) },
		randomize: func(f *Fault, d randomParams) { f.Rate = 0.01 + 0.2*d.strength },
	}
}

// noName simulates the name of a container that is stopped. Clients keep resolving it.
func noName() Kind {
	return Kind{
		Name: NoName, Takes: []string{"target!"}, Words: "the other nodes cannot resolve the name of %s",
		Effects: LosesMessages,
		begin: onEach(func(n *Nemesis, _ Injection, node *sim.Node) func() {
			var shows []func()
			for _, other := range n.topology.Servers {
				if other != node.Name() {
					shows = append(shows, n.world.Node(other).Stack().HideName(node.Name()))
				}
			}
			return func() {
				for _, show := range shows {
					show()
				}
			}
		}),
	}
}

// truncate is like bit-rot, for a file that a repair of the file system or an interrupted copy has left short.
func truncate() Kind {
	return Kind{
		Name: Truncate, Takes: []string{"target!", "file"}, Words: "%s is killed, and starts again with a truncated file",
		Effects: EndsProcess | LosesDisk,
		begin: onEach(func(n *Nemesis, s Injection, node *sim.Node) func() {
			n.cluster.Down(node.Name(), node.Kill)
			if name, size := node.Disk().Shorten(s.File); name != "" {
				n.fileMatched(s).Store(true)
				n.world.Recordf(trace.Fault, "", "", "%s of %s is truncated to %s", name, node.Name(), text.Count(int(size), "byte"))
			}
			n.cluster.Up(node.Name())
			return func() { n.repair(node) }
		}),
	}
}
