package faults

import "tribune/sim/nemesis"

// The kinds of faults that change which machines form the cluster.
const (
	SwitchRole     = "switch-role"
	Replace        = "replace"
	ForeignAddress = "foreign-address"
	ForeignJoin    = "foreign-join"
	ForeignMachine = "foreign-machine"
)

// NeedsForeign reports whether a fault involves a second, unrelated cluster.
func NeedsForeign(f nemesis.Fault) bool {
	return f.Kind == ForeignAddress || f.Kind == ForeignJoin || f.Kind == ForeignMachine
}

// A Fleet is a Cluster whose machines can change. Each method injects the fault of its name into one machine, and
// returns the function that ends it.
type Fleet interface {
	Cluster
	SwitchRole(machine string) (end func())
	Replace(machine string) (end func())
	ForeignAddress(machine string) (end func())
	ForeignJoin(machine string) (end func())
}

// A Lender is a Fleet that can inject the fault ForeignMachine.
type Lender interface {
	ForeignMachine(machine string) (end func())
}

// fleetKinds lists the kinds of faults that need a Fleet.
func fleetKinds() []Kind {
	return []Kind{
		onFleet(Fleet.SwitchRole, nemesis.Kind{
			Name:    SwitchRole,
			Words:   "%s is killed, and runs in the other role (server or client agent)",
			Effects: nemesis.EndsProcess | nemesis.ChangesRole,
		}),
		onFleet(Fleet.Replace, nemesis.Kind{
			Name: Replace, Restarts: true,
			Words: "%s fails for good, and is replaced by a new machine",
			Effects: nemesis.EndsProcess | nemesis.LosesDisk | nemesis.ReplacesDisk |
				nemesis.ChangesName | nemesis.ChangesAddress,
		}),
		onFleet(Fleet.ForeignAddress, nemesis.Kind{
			Name: ForeignAddress, Restarts: true,
			Words:   "%s is killed, and loses its address to the server of another cluster",
			Effects: nemesis.EndsProcess | nemesis.ChangesAddress,
		}),
		onFleet(Fleet.ForeignJoin, nemesis.Kind{
			Name: ForeignJoin, Instant: true,
			Words: "%s and the server of another cluster are told to join each other",
		}),
		onFleet(Lender.ForeignMachine, nemesis.Kind{
			Name: ForeignMachine, Restarts: true,
			Words:   "%s is killed, and runs a client agent of another cluster under its name and address",
			Effects: nemesis.EndsProcess,
		}),
	}
}

// onFleet completes a kind that calls begin for each of its targets.
func onFleet[F any](begin func(F, string) (end func()), k nemesis.Kind) Kind {
	k.Takes = []string{"target!"}
	return Kind{Kind: k, Delicate: true, Begin: func(c Cluster, machines []string) func() {
		return onEach(machines, func(name string) func() { return begin(c.(F), name) })
	}}
}
