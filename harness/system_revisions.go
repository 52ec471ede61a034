package harness

import (
	"cmp"
	"errors"
	"slices"

	"tribune/sim"
	"tribune/sim/detrt"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
)

// earlierProgram returns the name by which package launch links the revision of m.
func earlierProgram(m sim.Main) string {
	return cmp.Or(m.Package, launch.TestPackage()) + "@" + m.Revision
}

// hasRevision reports whether the program of a node names a revision. The process of a run must not call it: there,
// a call of System.Main means that a node starts.
func (s System) hasRevision() bool {
	return s.Main != nil && slices.ContainsFunc(s.processes(), func(node string) bool { return s.mainOf(node).Revision != "" })
}

// validateReleases returns an error if the case changes releases, but the system has only one.
func (s System) validateReleases(c Case) error {
	if slices.ContainsFunc(nemesis.AllFaults(c.Faults, c.Branches), nemesis.Fault.ChangesRelease) && !s.hasRevision() {
		return errors.New("the faults upgrade and downgrade need a System.Main that sets sim.Main.Revision")
	}
	return nil
}

// Install implements nemesis.Upgrader.
func (r *run) Install(node string, current bool) { r.upgraded[node] = current }

// mainOf returns the program of a node's next process, and records its release if the node has two.
func (r *run) mainOf(node *sim.Node) sim.Main {
	m, replaced := r.mains[node.Name()]
	if !replaced {
		m = r.system.mainOf(node.Name())
	}
	machine := node.Machine().Name()
	m = r.system.cluster.connect(machine, m)
	m.Aliases = r.system.agentAliases(machine, m.Aliases)
	m.Inherited = append([]string{assertionOutput}, m.Inherited...)
	if m.Package != "" { // the process of a Func also has the test's code, which may insist on being in a test
		m.Inherited = slices.Insert(m.Inherited, 0, detrt.TestingVariable+"=false")
	}
	switch {
	case m.Revision == "":
	case r.upgraded[node.Name()]:
		m.Revision = ""
		node.RecordRelease(sim.CurrentRelease)
	default:
		m.Package = cmp.Or(m.Package, launch.TestPackage())
		node.RecordRelease(m.Revision)
	}
	return m
}
