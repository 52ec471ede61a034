package harness

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/linearizability"
)

// progress logs the progress of a search.
type progress struct {
	system   string
	cases    uint64 // in all
	finished int    // cases that are done
	logf     func(format string, args ...any)
	started  time.Time
	lastLog  time.Time

	mu      sync.Mutex // guards the fields below, which parallel runs add to
	done    int
	virtual time.Duration
	ops     map[linearizability.Outcome]int
	faults  map[string]int // by kind
	reached map[string]bool
}

// logInterval is the real time between two log lines.
const logInterval = 5 * time.Second

func newProgress(system string, o Search) *progress {
	now := time.Now()
	return &progress{
		system: system, cases: o.Last - o.First + 1, logf: o.Logf, started: now, lastLog: now,
		ops: map[linearizability.Outcome]int{}, faults: map[string]int{}, reached: map[string]bool{},
	}
}

// add counts a run.
func (p *progress) add(r Result) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done++
	p.virtual += r.Virtual
	for _, o := range r.History {
		p.ops[o.Outcome]++
	}
	for _, f := range r.Faults {
		p.faults[f.Kind]++
	}
	for _, name := range r.Reached {
		p.reached[name] = true
	}
}

// next counts a case, and logs the progress now and then.
func (p *progress) next() {
	if p.finished++; time.Since(p.lastLog) < logInterval {
		return
	}
	p.lastLog = time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.logf("%s: %s", p.system, p.rate())
}

func (p *progress) rate() string {
	took := time.Since(p.started).Seconds()
	return fmt.Sprintf("%d cases of %d, %.1f runs a second, %.0f times real time, %d states reached",
		p.finished, p.cases, float64(p.done)/took, p.virtual.Seconds()/took, len(p.reached))
}

// nothing logs the amount of work after a search without a finding, so that its reader can
// tell how much that means.
func (p *progress) nothing() {
	p.mu.Lock()
	defer p.mu.Unlock()
	var injected []string
	for _, kind := range slices.Sorted(maps.Keys(p.faults)) {
		injected = append(injected, fmt.Sprintf("%d %s", p.faults[kind], kind))
	}
	p.logf("%s: nothing is wrong: %s", p.system, p.rate())
	p.logf("%s: operations: %d done, %d that did not take effect, %d with unknown outcome; faults: %s",
		p.system, p.ops[linearizability.OK], p.ops[linearizability.Failed], p.ops[linearizability.Unknown],
		strings.Join(injected, ", "))
}
