package nemesis

import (
	"errors"
	"time"

	"tribune/sim"
)

// stopTimeout is the timeout for a graceful stop, after which the process is killed.
const stopTimeout = 30 * time.Second

// onEach returns the begin function of a kind that affects each node separately.
func onEach(begin func(*Nemesis, Injection, *sim.Node) (end func())) func(*Nemesis, Injection, []string) func() {
	return func(n *Nemesis, s Injection, targets []string) func() {
		var ends []func()
		for _, name := range targets {
			ends = append(ends, begin(n, s, n.world.Node(name)))
		}
		return func() {
			for _, end := range ends {
				end()
			}
		}
	}
}

func kill() Kind {
	return Kind{
		Name: "kill", Takes: []string{"target!"}, Restarts: true, Words: "kill -9 of %s",
		Effects: EndsProcess,
		begin: onEach(func(n *Nemesis, _ Injection, node *sim.Node) func() {
			n.cluster.Down(node.Name(), node.Kill)
			return func() { n.cluster.Up(node.Name()) }
		}),
	}
}

func power() Kind {
	return Kind{
		Name: "power", Takes: []string{"target!"}, Restarts: true, Words: "power failure of %s",
		Effects: EndsProcess | LosesUnsynced,
		begin: onEach(func(n *Nemesis, _ Injection, node *sim.Node) func() {
			n.cluster.Down(node.Name(), func() {
				node.Crash()
				n.recordLosses(node.Name(), node.Disk().Losses())
			})
			return func() { n.cluster.Up(node.Name()) }
		}),
	}
}

func restart() Kind {
	return Kind{
		Name: "restart", Takes: []string{"target!"}, Restarts: true, Words: "graceful restart of %s",
		Effects: EndsProcess | ShutsDown,
		begin: onEach(func(n *Nemesis, _ Injection, node *sim.Node) func() {
			n.world.Go(func() {
				n.cluster.Down(node.Name(), func() {
					if err := node.Stop(stopTimeout); errors.Is(err, sim.ErrStopTimeout) {
						node.Kill()
					}
				})
			})
			return func() { n.cluster.Up(node.Name()) }
		}),
	}
}

func pause() Kind {
	return Kind{
		Name: "pause", Takes: []string{"target!"}, Words: "%s is paused",
		Effects: PausesProcess,
		begin:   onEach(func(_ *Nemesis, _ Injection, node *sim.Node) func() { return node.Pause() }),
	}
}

func noDescriptors() Kind {
	return Kind{
		Name: "no-descriptors", Takes: []string{"target!"}, Words: "%s runs out of file descriptors",
		Effects: DeniesDescriptors,
		begin:   onEach(func(_ *Nemesis, _ Injection, node *sim.Node) func() { return node.DenyDescriptors() }),
	}
}
