package harness

import (
	"slices"
	"time"
)

// health records the observed behavior of a node's processes.
type health struct {
	Node    string
	Started time.Duration // start time of its last process
	// Failures counts the processes in a row that started after the fault phase, and failed.
	Failures      int
	Longest, Last time.Duration // if Failures > 0: the longest and the most recent lifetime among those processes
	LastError     string
	Listened      bool // a process had a listening socket before a fault ended it
	RespondsAgain bool // the final phase got a response from the node, after its last operation had timed out

	ListenedBesideOthers bool // like Listened, while another serving node listened too

	// The state after the last operation.
	At        time.Duration
	Running   bool
	Listeners []string // the addresses of its listening sockets
}

// exited records the end of a process that started after the fault phase.
func (h *health) exited(lifetime time.Duration, err error) {
	if err == nil {
		h.Failures, h.Longest = 0, 0
		return
	}
	h.Failures++
	h.Longest, h.Last = max(h.Longest, lifetime), lifetime
	h.LastError = err.Error()
}

// crashLoops reports whether the node's processes keep failing: at least two in a row have failed, and the current
// one, if there is one, has not yet run longer than the longest of them.
func (h health) crashLoops() bool {
	return h.Failures >= 2 && (!h.Running || h.At-h.Started <= h.Longest)
}

// failsAtStart reports whether the node's last failed process and its current one, if there is one, both ran for
// less than restartDelay.
func (h health) failsAtStart() bool {
	return h.Last < restartDelay && (!h.Running || h.At-h.Started < restartDelay)
}

// health returns the record of a node.
func (r *run) health(node string) *health {
	return &r.nodes[slices.Index(r.system.processes(), node)]
}

// listeners returns the addresses of the listening sockets of a node's process.
func (r *run) listeners(node string) (addresses []string) {
	r.world.OutOfBand(func() {
		for _, s := range r.world.Node(node).Sockets() {
			if s.State == "listen" {
				addresses = append(addresses, s.Local)
			}
		}
	})
	return addresses
}

// listens reports whether a node has a listening socket.
func (r *run) listens(node string) bool { return len(r.listeners(node)) > 0 }

// othersListen reports whether a serving node other than the given one has a listening socket.
func (r *run) othersListen(node string) bool {
	return slices.ContainsFunc(r.system.serving(), func(other string) bool { return other != node && r.listens(other) })
}

// inspectNodes records the state of the nodes after the last operation.
func (r *run) inspectNodes() {
	for _, name := range r.system.processes() {
		h := r.health(name)
		h.At = r.world.Now()
		h.Running = r.world.Node(name).Running()
		h.Listeners = r.listeners(name)
	}
	r.result.Health = slices.Clone(r.nodes) // a copy, since later exits must not count
}
