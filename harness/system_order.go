package harness

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"tribune/sim/nemesis"
	"tribune/sim/simnet"
)

// Wait delays the first start of a node; see [System.Order].
type Wait struct {
	// For is another node or a sidecar, and a port, such as "a:8080". The node starts once a TCP or UDP socket listens there.
	For string
	// Path, such as "/ready", makes the node also wait until an HTTP GET of it at For has a status of 2xx.
	Path string
	// Delay is a further time to wait. Without For it is the time of the start.
	Delay time.Duration
}

// target returns the two parts of w.For.
func (w Wait) target() (node, port string) {
	node, port, _ = net.SplitHostPort(w.For) // validateOrder reports an error
	return node, port
}

// url returns the URL of w.Path.
func (s System) url(w Wait) string {
	node, port := w.target()
	return "http://" + net.JoinHostPort(s.machineOf(node), port) + w.Path
}

// validatePath returns an error if w.Path cannot be requested.
func (s System) validatePath(w Wait) error {
	switch {
	case w.Path == "":
	case w.For == "" || !strings.HasPrefix(w.Path, "/"):
		return fmt.Errorf("%q needs For, and must begin with a slash", w.Path)
	case slices.Contains(s.Nodes, probeName):
		return fmt.Errorf("a node cannot be called %s: that is the name of the machine that requests %s", probeName, w.Path)
	}
	return nil
}

// validateOrder returns an error for unknown nodes, invalid ports, and nodes that wait for each other.
func (s System) validateOrder() error {
	for _, name := range slices.Sorted(maps.Keys(s.Order)) {
		w := s.Order[name]
		node, port := w.target()
		if n, err := strconv.ParseUint(port, 10, 16); w.For != "" && (err != nil || n == 0) {
			return fmt.Errorf("System.Order[%q].For is %q, and must be a node and a port, such as %s:8080", name, w.For, s.Nodes[0])
		}
		unknown := name
		if slices.Contains(s.processes(), name) && w.For != "" {
			unknown = node
		}
		if !slices.Contains(s.processes(), unknown) {
			return fmt.Errorf("System.Order[%q]: there is no node %q; there are %s", name, unknown, strings.Join(s.processes(), ", "))
		}
		if err := notNegative(fmt.Sprintf("System.Order[%q].Delay", name), w.Delay); err != nil {
			return err
		}
		if err := s.validatePath(w); err != nil {
			return fmt.Errorf("System.Order[%q].Path: %w", name, err)
		}
		for chain := []string{name}; node != "" && len(chain) <= len(s.processes()); node, _ = s.Order[node].target() {
			if chain = append(chain, node); node == name {
				return fmt.Errorf("System.Order[%q]: the node would never start: %s", name, strings.Join(chain, " waits for "))
			}
		}
	}
	return nil
}

// orderInterval is the interval at which nodes and clients check what they wait for.
const orderInterval = 10 * time.Millisecond

// startInOrder starts the nodes, each after its Wait. Until then it counts as down, so that the end of a fault does
// not start it.
func (r *run) startInOrder() {
	r.unstarted = maps.Clone(r.system.Order)
	r.startingUp = len(r.unstarted) > 0
	r.startProbes()
	for _, name := range r.system.processes() {
		w, waits := r.system.Order[name]
		if !waits {
			r.startSoon(name)
			continue
		}
		r.down[name]++
		go func() {
			for w.For != "" && !r.listensOn(w.target()) {
				time.Sleep(orderInterval)
			}
			for r.probeError(name) != nil {
				time.Sleep(orderInterval)
			}
			time.Sleep(w.Delay)
			delete(r.unstarted, name)
			r.Up(name)
			if len(r.unstarted) == 0 {
				r.awaitListeners()
				r.startingUp = false
			}
		}()
	}
}

// setDefaultStagger gives a case that is written in Go a Stagger. A file without that key means none, so that its run
// stays the same. A fault at the very start needs nodes that run already.
func (c *Case) setDefaultStagger(s System) {
	const stagger = time.Millisecond
	atStart := func(f nemesis.Fault) bool { return f.On == "" && f.At.Duration < stagger }
	if !c.verbatim && len(s.processes()) > 1 && !slices.ContainsFunc(c.Faults, atStart) {
		c.Stagger.Duration = cmp.Or(c.Stagger.Duration, stagger)
	}
	c.verbatim = true
}

// startSoon starts a node after a random part of Case.Stagger.
func (r *run) startSoon(name string) {
	if r.c.Stagger.Duration == 0 {
		r.start(name)
		return
	}
	stream := r.world.Stream(fmt.Sprintf("start %d of %s", r.world.Node(name).Starts()+1, name))
	delay := time.Duration(stream.Int64N(int64(r.c.Stagger.Duration)))
	time.AfterFunc(delay, func() { r.start(name) })
}

// awaitListeners waits until all nodes and sidecars listen, but at most for System.Timeout, since some may never do so.
func (r *run) awaitListeners() {
	deaf := func(node string) bool { return !r.listens(node) }
	for end := r.world.Now() + r.system.Timeout; r.world.Now() < end && slices.ContainsFunc(r.system.processes(), deaf); {
		time.Sleep(orderInterval)
	}
}

// awaitStartup makes a client wait for Case.Stagger, and for the nodes of a system with an Order or else for its final
// operations.
func (r *run) awaitStartup() {
	time.Sleep(r.c.Stagger.Duration)
	for r.startingUp && !r.draining {
		time.Sleep(orderInterval)
	}
}

// listensOn reports whether a node has a listening TCP socket or an unconnected UDP socket on a port.
func (r *run) listensOn(node, port string) (listens bool) {
	r.world.OutOfBand(func() {
		listens = slices.ContainsFunc(r.world.Node(node).Stack().Sockets(), func(s simnet.Socket) bool {
			return s.Remote == "" && strings.HasSuffix(s.Local, ":"+port)
		})
	})
	return listens
}

// describeUnstarted describes the first node that still waits for its first start, and not for another such node. It
// returns "" if there is none.
func (r *run) describeUnstarted() string {
	for _, name := range r.system.processes() {
		w, waits := r.unstarted[name]
		node, port := w.target()
		switch _, blocked := r.unstarted[node]; {
		case !waits || blocked:
		case w.For != "" && !r.listensOn(node, port):
			return fmt.Sprintf("%s waits for %s, where nothing listens", name, w.For)
		case r.probeError(name) != nil:
			return fmt.Sprintf("%s waits for %s, which fails with: %v", name, r.system.url(w), r.probeError(name))
		default:
			return fmt.Sprintf("the run ends within the Delay of %s, %v", name, w.Delay)
		}
	}
	return ""
}
