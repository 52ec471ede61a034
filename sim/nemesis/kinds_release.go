package nemesis

// The kinds of faults that change the release of a node.
const (
	Upgrade   = "upgrade"
	Downgrade = "downgrade"
)

// An Upgrader is a Cluster whose nodes can run an earlier release of the program.
type Upgrader interface {
	Cluster
	// Install selects the release of the node's next processes: the current one, or else the earlier one.
	Install(node string, current bool)
}

// ReleaseKinds returns the kinds Upgrade and Downgrade, for the Topology.Kinds of an Upgrader. They restart a node
// even if it already runs that release.
func ReleaseKinds() []Kind {
	return []Kind{
		changeRelease(Upgrade, "upgrade of %s to the current release", true),
		changeRelease(Downgrade, "downgrade of %s to the earlier release", false),
	}
}

// ChangesRelease reports whether the fault is an upgrade or a downgrade.
func (f Fault) ChangesRelease() bool { return f.Kind == Upgrade || f.Kind == Downgrade }

func changeRelease(name, words string, current bool) Kind {
	k := restart()
	k.Name, k.Words = name, words
	k.noEffect = "" // it also changes a node that is down
	k.begin = func(n *Nemesis, s Injection, targets []string) func() {
		for _, node := range targets {
			n.cluster.(Upgrader).Install(node, current)
		}
		return restart().begin(n, s, targets)
	}
	return k
}
