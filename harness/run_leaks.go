package harness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"tribune/harness/internal/hazard"
	"tribune/sim"
	"tribune/sim/detrt/callstack"
)

// A leak looks like a pool, or like work that ends after a timeout. But most pools are filled at the start or all at once, and
// timeouts pass. So a run warns of what a process has gained bit by bit, and keeps through an idle time. It never fails.
const (
	minLeak        = 20              // goroutines or descriptors of one place in the code
	minLeakSamples = 3               // in which they have appeared
	leakInterval   = 2 * time.Second // the least time between two samples
	startPhase     = 4 * time.Second // of a process; what it creates until then does not count
	leakPatience   = 2 * time.Minute // outlasts the 90 s for which package http keeps an idle connection
)

// A resourceKind is something that a process can leak.
type resourceKind struct {
	warning string // such as KindGoroutineLeak
	words   string // they precede the place in the code
	count   func(*sim.Node) int
	list    func(*sim.Node) []resource
}

// A resource is a goroutine or a descriptor.
type resource struct {
	id     uint64
	origin fmt.Stringer // the place in the code that has created it
}

func resourceKinds() []resourceKind {
	countDescriptors := func(n *sim.Node) int { return len(n.Descriptors()) }
	return []resourceKind{
		{KindGoroutineLeak, "goroutines that were started in", (*sim.Node).Goroutines, listGoroutines},
		{KindDescriptorLeak, "descriptors that were opened in", countDescriptors, listDescriptors},
	}
}

func listGoroutines(n *sim.Node) (all []resource) {
	for _, w := range n.Runtime().Waiters() {
		all = append(all, resource{w.ID, w.Origin})
	}
	return all
}

func listDescriptors(n *sim.Node) (all []resource) {
	for _, d := range n.Descriptors() {
		all = append(all, resource{uint64(d.Number), callstack.Stack(d.OpenedBy)})
	}
	return all
}

// A stock follows one kind of resource in the processes of a node.
type stock struct {
	kind  resourceKind
	node  *sim.Node
	start int                      // the process to which the fields below belong
	count int                      // at the last sample
	since map[uint64]time.Duration // by ID: the sample that first had the resource
}

// leakWatch has the stocks of a run.
type leakWatch struct {
	stocks []*stock
	next   time.Duration // the earliest time of the next sample
	// review is the time at which a rest has lasted for leakPatience, or 0. The fault after it may end a process with its leaks.
	review time.Duration
}

// watchLeaks begins to follow the resources of the processes. A case with bursts is too short for that.
func (r *run) watchLeaks() {
	if r.c.hasBursts() {
		return
	}
	if end := r.c.endOfRest(); r.c.ManyOutages && end > 0 {
		r.leaks.review = end - hazard.RestAfterOutages + leakPatience
	}
	for _, name := range r.system.ownProcesses() {
		for _, kind := range resourceKinds() {
			r.leaks.stocks = append(r.leaks.stocks, &stock{kind: kind, node: r.world.Node(name)})
		}
	}
}

// sampleResources takes a sample if one is due. The clients call it, since a timer of its own would change the run.
func (r *run) sampleResources() {
	now := r.world.Now()
	if now < r.leaks.next {
		return
	}
	r.leaks.next = now + leakInterval
	r.world.OutOfBand(func() {
		for _, s := range r.leaks.stocks {
			s.sample(now)
		}
	})
	if review := r.leaks.review; review > 0 && now >= review {
		r.leaks.review = 0
		r.reportLeaks(r.findLeaks())
	}
}

// sample notes the new resources. Listing them is costly, so it does that only if they have become more, and are enough for a leak.
func (s *stock) sample(now time.Duration) {
	if start := s.node.Starts(); start != s.start {
		s.start, s.count, s.since = start, 0, nil
	}
	before := s.count
	s.count = s.kind.count(s.node)
	if s.count <= before || s.count < minLeak {
		return
	}
	since := map[uint64]time.Duration{}
	for _, x := range s.kind.list(s.node) {
		since[x.id] = cmp.Or(s.since[x.id], now)
	}
	s.since = since
}

// leak describes the largest leak of a process that has started at the given time, or returns "".
func (s *stock) leak(started time.Duration) string {
	if len(s.since) == 0 || !s.node.Running() || s.node.Starts() != s.start {
		return ""
	}
	gains := map[string][]time.Duration{} // by origin
	for _, x := range s.kind.list(s.node) {
		if at := s.since[x.id]; at > started+startPhase {
			origin := cmp.Or(x.origin.String(), "the standard library")
			gains[origin] = append(gains[origin], at)
		}
	}
	largest, text := minLeak-1, ""
	for _, origin := range slices.Sorted(maps.Keys(gains)) {
		times := gains[origin]
		samples := slices.Compact(slices.Sorted(slices.Values(times)))
		if len(times) > largest && len(samples) >= minLeakSamples {
			largest = len(times)
			text = fmt.Sprintf("%s: %s keeps %d %s %s", s.kind.warning, s.node.Name(), largest, s.kind.words, origin)
		}
	}
	return text
}

// inspectLeaks adds a caveat for each leak that outlasts leakPatience. The clients must be done.
func (r *run) inspectLeaks() {
	const looks = 12
	leaks := r.findLeaks()
	for look := 0; look < looks && len(leaks) > 0; look++ {
		time.Sleep(leakPatience / looks)
		leaks = r.findLeaks()
	}
	r.reportLeaks(leaks)
}

func (r *run) reportLeaks(leaks []string) {
	for _, text := range leaks {
		r.addCaveat("%s", text)
	}
}

// findLeaks describes the leaks that the system does not accept.
func (r *run) findLeaks() (leaks []string) {
	r.world.OutOfBand(func() {
		for _, s := range r.leaks.stocks {
			if text := s.leak(r.health(s.node.Name()).Started); text != "" && !r.system.accepts(text) {
				leaks = append(leaks, text)
			}
		}
	})
	return leaks
}
