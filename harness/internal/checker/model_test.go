package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/linearizability"
)

// The property tests run a small correct model of each kind of system. Its history must have no anomaly, and with one
// defect it must have the anomaly of that defect.

// A recorder records the history of a model. Operations take effect one after the other, a tick apart, and their calls
// and returns overlap those of their neighbors.
type recorder struct {
	t       *rapid.T
	now     time.Duration
	history []Op
	values  int
	streams int
	// plain makes operations succeed and take no time, so that nothing excuses a defect.
	plain bool
}

const (
	tick     = 10 * time.Second
	maxDelay = 25 // seconds
)

func (r *recorder) number(lo, hi int) int { return rapid.IntRange(lo, hi).Draw(r.t, "number") }

func (r *recorder) flip() bool { return rapid.Bool().Draw(r.t, "flip") }

func (r *recorder) delay() time.Duration {
	if r.plain {
		return 0
	}
	return time.Duration(r.number(0, maxDelay)) * time.Second
}

func (r *recorder) newValue() string {
	r.values++
	return fmt.Sprint("v", r.values)
}

// fate returns the outcome of the next operation, and whether it takes effect.
func (r *recorder) fate() (outcome linearizability.Outcome, applied bool) {
	if r.plain {
		return linearizability.OK, true
	}
	switch r.number(0, 7) {
	case 5:
		return linearizability.Failed, false
	case 6:
		return linearizability.Unknown, false
	case 7:
		return linearizability.Unknown, true
	}
	return linearizability.OK, true
}

// record adds an operation that takes effect now. The result is valid until the next one is added.
func (r *recorder) record(o Op, outcome linearizability.Outcome) *Op {
	r.now += tick
	o.Outcome = outcome
	o.Call = r.now - r.delay()
	o.Return = r.now + r.delay()
	if outcome == linearizability.Unknown && r.flip() { // the client gave up before the request arrived
		o.Return = o.Call
	}
	r.history = append(r.history, o)
	return &r.history[len(r.history)-1]
}

// open returns a stream that is opened now.
func (r *recorder) open(key string, from int64) Stream {
	r.streams++
	r.now += tick
	return Stream{Number: r.streams, Key: key, From: from, Opened: r.now}
}

// respond adds a response of a stream, which takes no time.
func (r *recorder) respond(s Stream, items ...Item) *Op {
	r.now += tick
	r.history = append(r.history, Op{
		linearizability.Op{Kind: Watch, Outcome: linearizability.OK, Call: r.now, Return: r.now},
		Detail{Delivery: &Delivery{Stream: s, Items: slices.Clone(items)}},
	})
	return &r.history[len(r.history)-1]
}

func (r *recorder) refuse(s Stream) {
	o := r.respond(s)
	o.Outcome = linearizability.Failed
	o.Compacted = true
}

// repeat performs a random number of random steps.
func (r *recorder) repeat(steps ...func()) {
	for range r.number(0, 40) {
		steps[r.number(0, len(steps)-1)]()
	}
}

// alone runs a scene of plain operations, which overlap no others.
func (r *recorder) alone(scene func()) {
	r.now += maxDelay * time.Second
	r.plain = true
	scene()
	r.plain = false
	r.now += maxDelay * time.Second
}

func (r *recorder) run() Run {
	history := slices.Clone(r.history)
	slices.SortStableFunc(history, func(a, b Op) int { return cmp.Compare(a.Return, b.Return) })
	for i := range history {
		history[i].ID = i
	}
	return Run{History: history}
}

// A defect is a scene in which a model of type M misbehaves, and the anomaly that results. That of a correct model is zero.
type defect[M any] struct {
	want  linearizability.AnomalyKind
	scene func(M)
}

// checkModel checks that a model has no anomaly when it is correct, and that each defect is its first anomaly.
func checkModel[M any](t *testing.T, defects map[string]defect[M], run func(r *recorder, scene func(M)) Result) {
	defects["correct"] = defect[M]{scene: func(M) {}}
	for _, name := range slices.Sorted(maps.Keys(defects)) {
		t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
			r := &recorder{t: t}
			var got linearizability.Anomaly
			if anomalies := run(r, defects[name].scene).Anomalies; len(anomalies) > 0 {
				got = anomalies[0]
			}
			if want := defects[name].want; got.Kind != want {
				t.Fatalf("first anomaly = %+v, want kind %q; history:\n%s", got, want, describe(r.run().History))
			}
		}))
	}
}

func describe(history []Op) string {
	var b strings.Builder
	for _, o := range history {
		fmt.Fprintf(&b, "%d: %v to %v: %s done=%t seen=%s @%d %+v %+v\n",
			o.ID, &o, o.Return, o.Outcome, o.Done, o.Seen, o.Position, o.Txn, o.Delivery)
	}
	return b.String()
}
