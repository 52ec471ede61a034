package harness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	status "tribune/internal/progress"
	"tribune/internal/text"
	"tribune/linearizability"
	"tribune/sim/exercise"
	"tribune/sim/exercise/untested"
	"tribune/sim/explore"
)

// progress logs the progress of a search.
type progress struct {
	system           string
	kinds            []string // the kinds of generated faults
	limit            string   // describes the total number of cases, or the time
	dense, undecided int      // cases with bursts that are done, and those of them that the check has given up on
	firstStarts      int      // cases with FirstStarts that are done
	finished         int      // cases that are done
	latest, earlier  []string // the features of the last run, and of the runs before it that belong to the same case
	logf             func(format string, args ...any)
	started          time.Time
	lastLog          time.Time

	mu        sync.Mutex // guards the fields below, which parallel runs add to
	runs      int        // runs so far; a case can run more than once
	virtual   time.Duration
	ops       map[linearizability.Outcome]int
	exercised exercise.Summary
	reach     reach
	exits     exitCounts
	warnings  []warning
	caveats   []string         // see Result.Caveats; each kind is logged when it first appears
	reached   map[string]bool  // the states that the runs reached; see nemesis.Reached
	accepted  map[Accepted]int // the number of cases for each entry of System.Accept
	goals     map[string]int   // the number of cases that reached each goal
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
	p := &progress{
		system: system, kinds: s.Faults.Kinds, limit: o.describeLimit(), logf: o.Logf, started: now, lastLog: now,
		ops: map[linearizability.Outcome]int{}, reached: map[string]bool{},
		accepted: map[Accepted]int{}, goals: map[string]int{}, exits: exitCounts{},
	}
	for _, a := range s.Accept {
		p.accepted[a] = 0
	}
	return p
}

// describeLimit returns the words that follow the number of finished cases.
func (o Search) describeLimit() string {
	if o.Time > 0 {
		return fmt.Sprint("in a search of ", o.Time)
	}
	return fmt.Sprint("of ", o.Last-o.First+1)
}

// logCaveat logs the caveat of a run, unless an earlier one had its kind.
func (p *progress) logCaveat(caveat string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !hasCaveatLike(p.caveats, caveat) {
		p.caveats = append(p.caveats, caveat)
		p.logf("%s: %s%s", p.system, caveatPrefix, caveat)
	}
}

// countRun counts a run.
func (p *progress) countRun(r Result) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.runs++
	p.virtual += r.Virtual
	p.reach.add(r)
	p.exits.add(r)
	for _, o := range r.History {
		p.ops[o.Outcome]++
	}
	p.exercised.Merge(r.Exercised)
	if r.Case.hasBursts() { // it has too few operations after the faults for warnings
		return
	}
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
	for name := range r.Goals {
		if _, known := p.goals[name]; !known { // a goal that is never reached is listed too
			p.goals[name] = 0
		}
	}
}

// countShortRun counts a run that ends soon after a crash in the first start. It has exercised too little to say more.
func (p *progress) countShortRun(r Result) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.runs++
	p.virtual += r.Virtual
	p.exits.add(r)
}

// countCase counts a case, and logs the progress periodically.
func (p *progress) countCase(r explore.Run[Case]) {
	p.mu.Lock()
	defer p.mu.Unlock()
	features := r.Outcome.Features
	p.earlier, p.latest = slices.Concat(p.earlier, p.latest), features
	if r.Case.hasBursts() {
		p.dense++
	}
	if r.Supplement && r.Case.crashesFirstStart() {
		p.firstStarts++
	}
	if !r.Supplement {
		p.finished++
		p.earlier = nil
		for _, name := range withoutPrefix(goalFeature, features) {
			p.goals[name]++
		}
	}
	if slices.Contains(features, undecidedFeature) {
		p.undecided++
	}
	for a := range p.accepted {
		if feature := acceptedFeature + a.String(); slices.Contains(features, feature) && !p.isRepeated(feature) {
			p.accepted[a]++
		}
	}
	if time.Since(p.lastLog) >= logInterval {
		p.lastLog = time.Now()
		p.logf("%s: %s", p.system, p.summary())
	}
}

// isRepeated reports whether a feature of the last run also belongs to an earlier run of its case. A case and its supplements
// count as one. Only the goroutine that calls countCase may call it.
func (p *progress) isRepeated(feature string) bool { return slices.Contains(p.earlier, feature) }

// totals returns the numbers of cases for each accepted problem and each goal.
func (p *progress) totals() (accepted map[Accepted]int, goals map[string]int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.accepted), maps.Clone(p.goals)
}

func (p *progress) summary() string {
	took := time.Since(p.started)
	return fmt.Sprintf("%s %s, %.1f runs per second, %s, %d fault and event combinations",
		text.Count(p.finished, "case"), p.limit, float64(p.runs)/took.Seconds(), status.Speed(p.virtual, took), len(p.reached))
}

// logReach logs how far a search has got that ends without logEnd.
func (p *progress) logReach() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.logExtent()
}

// logExtent logs the reach, the bursts and the exits of the runs so far.
func (p *progress) logExtent() {
	p.logf("%s: reach: %v", p.system, p.reach)
	if p.dense > 0 {
		p.logf("%s: bursts: %s, %d undecided", p.system, text.Count(p.dense, "further case"), p.undecided)
	}
	if p.firstStarts > 0 {
		p.logf("%s: first starts: %s", p.system, text.Count(p.firstStarts, "further case"))
	}
	for _, line := range p.exits.lines() {
		p.logf("%s: %s", p.system, line)
	}
}

// maxWarnings is the maximum number of different warnings that are logged.
const maxWarnings = 5

// logEnd logs what a search has exercised, so that the reader can assess its number of findings. gaps are
// those for which it fails.
func (p *progress) logEnd(findings int, gaps []untested.Gap) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var warnings, reached, unreached []string
	for _, name := range slices.Sorted(maps.Keys(p.goals)) {
		if n := p.goals[name]; n > 0 {
			reached = append(reached, fmt.Sprintf("%s in %s", name, text.Count(n, "case")))
		} else {
			unreached = append(unreached, name)
		}
	}
	if len(unreached) > 0 {
		warnings = append(warnings, "no case reached these goals: "+strings.Join(unreached, "; "))
	}
	for _, w := range p.warnings {
		warnings = append(warnings, fmt.Sprintf("in %s, such as seed %d: %s", text.Count(w.runs, "run"), w.seed, w.text))
	}
	if len(p.exercised.Faults) == 0 && len(p.kinds) > 0 {
		warnings = append(warnings, "no fault was injected in any case")
	}
	verdict := passText(len(warnings) + len(p.caveats))
	if findings > 0 {
		verdict = text.Count(findings, "finding")
	}
	if len(gaps) > 0 {
		verdict = ErrUntested.Error()
		warnings = nil // the error has those that matter
	}
	p.logf("%s: %s: %s", p.system, verdict, p.summary())
	p.logf("%s: operations: %d succeeded (%s), %d that did not take effect, %d with unknown outcome", p.system,
		p.ops[linearizability.OK], exercise.List(p.exercised.Operations), p.ops[linearizability.Failed],
		p.ops[linearizability.Unknown])
	faults := cmp.Or(exercise.List(p.exercised.Faults), "none")
	if uninjected := slices.DeleteFunc(slices.Clone(p.kinds), p.exercised.Injected); len(uninjected) > 0 {
		faults += "; never injected: " + strings.Join(uninjected, ", ")
	}
	p.logf("%s: faults: %s", p.system, faults)
	p.logExtent()
	if findings == 0 && p.finished < defaultCases {
		p.logf("%s: this search was short: many bugs need the default of %d cases, or more", p.system, defaultCases)
	}
	if len(reached) > 0 {
		p.logf("%s: goals reached: %s", p.system, strings.Join(reached, "; "))
	}
	for _, a := range sortedAccepted(p.accepted) {
		p.logf("%s: accepted in %s: %v", p.system, text.Count(p.accepted[a], "case"), a)
	}
	for _, w := range warnings[:min(len(warnings), maxWarnings)] {
		p.logf("%s: warning: %s", p.system, w)
	}
}
