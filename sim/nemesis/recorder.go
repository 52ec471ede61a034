package nemesis

import (
	"cmp"
	"log/slog"
	"slices"
	"time"

	"tribune/sim"
	"tribune/sim/detrt"
	"tribune/sim/simdisk"
	"tribune/sim/trace"
)

// Hit records that a node hit a trigger.
type Hit struct {
	At    time.Duration
	Point string // the trigger's name
	Node  string
	Nth   int // this is the node's Nth hit of the trigger, counting from 1
}

// Recorder records the hits of triggers. The hits show which states a run reached (Reached), and let
// triggers replace the fixed times of faults (Anchors).
type Recorder struct {
	nodes    []string
	watches  []*Watch
	limit    int
	attached bool

	mu     detrt.Mutex
	counts [][]int // by watch and node
	hits   []Hit
}

// NewRecorder returns a recorder for the topology's selectable triggers (Topology.SelectableTriggers). It records
// the first limit hits of each trigger and node. Create it before the world, so that it does not
// change the run.
func NewRecorder(c Topology, limit int) *Recorder {
	r := &Recorder{nodes: c.processes(), limit: limit}
	for _, p := range c.AllTriggers() {
		if p.selectable() {
			r.watches = append(r.watches, NewWatch(p, "", ""))
			r.counts = append(r.counts, make([]int, len(r.nodes)))
		}
	}
	return r
}

// Attach connects the recorder to a world. Call it before the first node is added.
func (r *Recorder) Attach(w *sim.World) {
	r.attached = true
	w.Observe(slog.LevelDebug, r.event)
	w.ObserveDisks(func(n *sim.Node, o simdisk.Operation) <-chan struct{} {
		if n.Running() {
			r.operation(w.Now(), n, o)
		}
		return nil
	})
}

// Hits lists all recorded hits in order.
func (r *Recorder) Hits() []Hit {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.hits)
}

func (r *Recorder) event(e trace.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, w := range r.watches {
		if w.trigger.Event.Kind != e.Kind {
			continue
		}
		if _, hit := w.Event(e); hit {
			r.record(i, e.At, e.Node)
		}
	}
}

func (r *Recorder) operation(at time.Duration, n *sim.Node, o simdisk.Operation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, w := range r.watches {
		if w.Operation(o, n.Disk()) {
			r.record(i, at, o.Disk)
		}
	}
}

func (r *Recorder) record(watch int, at time.Duration, node string) {
	i := slices.Index(r.nodes, node)
	if i < 0 {
		return
	}
	if r.counts[watch][i]++; r.counts[watch][i] <= r.limit {
		r.hits = append(r.hits, Hit{at, r.watches[watch].trigger.Name, node, r.counts[watch][i]})
	}
}

// Anchors returns variants of f that start at a trigger instead of a fixed time. at and target are the time and the
// target of f's only injection. There is one variant for each hit that preceded the injection by at most limit.
// They are sorted by Hit.Nth, so that rare triggers come first, and then by closeness to the injection. If target
// names the node that hit the trigger and f has a target, the variant's target is "here".
func Anchors(f Fault, at time.Duration, target string, hits []Hit, limit time.Duration) []Fault {
	var near []Hit
	for _, h := range hits {
		if after := at - h.At; after >= 0 && after <= limit {
			near = append(near, h)
		}
	}
	slices.SortStableFunc(near, func(a, b Hit) int {
		return cmp.Or(cmp.Compare(a.Nth, b.Nth), cmp.Compare(b.At, a.At))
	})
	var anchored []Fault
	for _, h := range near {
		a := f
		a.At = Duration{}
		a.Every = Duration{}
		a.Jitter = Duration{}
		a.Aim = TriggerCondition{On: h.Point, Of: h.Node, Nth: h.Nth, After: Duration{Duration: at - h.At}}
		if target == h.Node && a.Target != "" {
			a.Target = here
		}
		anchored = append(anchored, a)
	}
	return anchored
}
