package sim

import "tribune/sim/trace"

// CurrentRelease names the working tree, as opposed to an earlier revision.
const CurrentRelease = "current"

// RecordRelease records which release of its program the node's next process runs. The timeline of a report shows it.
func (n *Node) RecordRelease(name string) {
	n.world.Recordf(trace.Life, n.name, "", "release %s", name)
}
