package harness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/impl/text"
	"tribune/linearizability"
	"tribune/sim/exercise"
)

// progress logs the progress of a search.
type progress struct {
	system   string
	kinds    []string // the kinds of generated faults
	cases    uint64   // total number of cases
	finished int      // cases that are done
	logf     func(format string, args ...any)
	started  time.Time
	lastLog  time.Time

	mu        sync.Mutex // guards the fields below, which parallel runs add to
	runs      int        // runs so far; a case can run more than once
	virtual   time.Duration
	ops       map[linearizability.Outcome]int
	exercised exercise.Summary
	warnings  []warning
	reached   map[string]bool // the states that the runs reached; see nemesis.Reached
}

// warning is a kind of warning in the runs of a search, with its first example.
type warning struct {
	text string
	seed uint64
	runs int
}

// logInterval is the minimum real time between two progress lines.
const logInterval = 5 * time.Second

func newProgress(system string, s System, o Search) *progress {
	now := time.Now()
	return &progress{
		system: system, kinds: s.Faults.Kinds, cases: o.Last - o.First + 1, logf: o.Logf, started: now, lastLog: now,
		ops: map[linearizability.Outcome]int{}, reached: map[string]bool{},
	}
}

// countRun counts a run.
func (p *progress) countRun(r Result) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.runs++
	p.virtual += r.Virtual
	for _, o := range r.History {
		p.ops[o.Outcome]++
	}
	p.exercised.Merge(r.Exercised)
	counted := map[int]bool{}
	for _, gap := range r.Exercised.Texts(exercise.Warning) {
		i := slices.IndexFunc(p.warnings, func(w warning) bool { return signature(w.text) == signature(gap) })
		if i < 0 {
			i = len(p.warnings)
			p.warnings = append(p.warnings, warning{text: gap, seed: r.Case.Seed})
		}
		if !counted[i] {
			counted[i] = true
			p.warnings[i].runs++
		}
	}
	for _, name := range r.Reached {
		p.reached[name] = true
	}
}

// countCase counts a case, and logs the progress periodically.
func (p *progress) countCase() {
	if p.finished++; time.Since(p.lastLog) < logInterval {
		return
	}
	p.lastLog = time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.logf("%s: %s", p.system, p.summary())
}

func (p *progress) summary() string {
	took := time.Since(p.started).Seconds()
	return fmt.Sprintf("%s of %d, %.1f runs per second, %.0f times real time, %d fault and event combinations",
		text.Count(p.finished, "case"), p.cases, float64(p.runs)/took, p.virtual.Seconds()/took, len(p.reached))
}

// maxWarnings is the maximum number of different warnings that are logged.
const maxWarnings = 5

// logPass logs what a search without a finding has exercised, so that the reader can assess the result.
func (p *progress) logPass() {
	p.mu.Lock()
	defer p.mu.Unlock()
	var warnings []string
	for _, w := range p.warnings {
		warnings = append(warnings, fmt.Sprintf("in %s, such as seed %d: %s", text.Count(w.runs, "run"), w.seed, w.text))
	}
	if len(p.exercised.Faults) == 0 && len(p.kinds) > 0 {
		warnings = append(warnings, "no fault was injected in any case")
	}
	p.logf("%s: %s: %s", p.system, passText(len(warnings)), p.summary())
	p.logf("%s: operations: %d succeeded (%s), %d that did not take effect, %d with unknown outcome", p.system,
		p.ops[linearizability.OK], exercise.List(p.exercised.Operations), p.ops[linearizability.Failed],
		p.ops[linearizability.Unknown])
	faults := cmp.Or(exercise.List(p.exercised.Faults), "none")
	if uninjected := slices.DeleteFunc(slices.Clone(p.kinds), p.exercised.Injected); len(uninjected) > 0 {
		faults += "; never injected: " + strings.Join(uninjected, ", ")
	}
	p.logf("%s: faults: %s", p.system, faults)
	for _, w := range warnings[:min(len(warnings), maxWarnings)] {
		p.logf("%s: warning: %s", p.system, w)
	}
}
