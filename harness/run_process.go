package harness

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"tribune/harness/internal/settings"
	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/detrt"
	"tribune/sim/launch"
	"tribune/sim/nemesis"
	"tribune/sim/runs"
)

// childInput is what the process of a run gets from its parent.
type childInput struct {
	Case Case
	// The fields of the test's System that say which gaps fail the run, and so whether it needs overtime.
	Strict bool
	Allow  Allow
	Accept []Accepted

	Remedy remedy `json:",omitzero"`
}

// Run runs a case in a process of its own and checks it. An error means that there is no
// verdict; problems of the system are in Result.Problem.
func (all Systems) Run(ctx context.Context, c Case) (Result, error) {
	if err := all.checkCase(ctx, c); err != nil {
		return Result{Case: c}, err
	}
	r, _, err := all.run(ctx, c, runs.Options{Passages: maxHits})
	r.explain()
	return r, err
}

// checkCase returns an error if a case is invalid, or if its run would have another system than the test describes.
func (all Systems) checkCase(ctx context.Context, c Case) error {
	if _, _, err := all.spec(&c, runs.Options{}); err != nil {
		return err
	}
	return all.checkSameAsRuns(ctx, c.System)
}

// maxHits is the maximum number of hits per trigger and node that are recorded to guide the search.
const maxHits = 64

// watchdogTimeout is the real time without progress of virtual time after which a run is aborted.
const watchdogTimeout = 30 * time.Second

// spec fills in the defaults of a case, and returns its system and the specification of its run.
func (all Systems) spec(c *Case, o runs.Options) (System, runs.Spec, error) {
	s, err := all.get(c.System)
	if _, known := all[c.System]; !known {
		err = withPath("system", err)
	}
	if err == nil {
		c.Clients = cmp.Or(c.Clients, s.Clients)
		c.Duration.Duration = cmp.Or(c.Duration.Duration, s.Duration)
		c.setDefaultStagger(s)
		err = cmp.Or(s.validateCase(*c), s.validateReleases(*c))
	}
	if err != nil {
		return s, runs.Spec{}, c.wrap(err)
	}
	s = s.with(c.remedy)
	if c.hasBursts() { // it has too few operations after the faults for warnings to mean much
		s.Strict = false
	}
	input := childInput{Case: *c, Strict: s.Strict, Allow: s.Allow, Accept: s.Accept, Remedy: c.remedy}
	return s, runs.Spec{Name: c.System, Seed: c.Seed, Binary: c.binary, Child: childName, Input: input,
		Watch: watchdogTimeout, Copies: c.copies, Shared: c.shared, Options: o}, nil
}

// run runs and checks a case. It returns the trace of the run if o.Trace is set.
func (all Systems) run(ctx context.Context, c Case, o runs.Options) (r Result, traceData []byte, err error) {
	onCaveat := c.onCaveat
	c.onCaveat = nil // later runs of Result.Case must not call it
	s, spec, err := all.spec(&c, o)
	if err != nil {
		return Result{Case: c}, nil, err
	}
	defer trackRun(ctx, c)()
	var trace bytes.Buffer
	var observed observations
	start := time.Now()
	facts, err := runs.Run(ctx, spec, runs.Listener[any]{Trace: &trace, Line: onCaveat}, &observed)
	r = newResult(s, c, facts, observed)
	r.realTime = time.Since(start)
	switch {
	case err != nil && strings.Contains(err.Error(), detrt.TimedLoop):
		err = fmt.Errorf("%w\n%s", err, timedLoopHint)
	case err != nil:
	case observed.Broken != "":
		err = c.wrap(fmt.Errorf("%s\n%s", observed.Broken, r.Stderr()))
	default:
		if err = r.check(s); err != nil {
			err = c.wrap(err)
		}
	}
	r.noVerdict = err != nil
	return r, trace.Bytes(), r.withCaveats(err)
}

// runWithRetry is like run without a trace, but repeats a run that has no result once; see runs.Retry.
func (all Systems) runWithRetry(ctx context.Context, c Case, o runs.Options) (Result, error) {
	return runs.Retry(ctx, func() (Result, error) {
		r, _, err := all.run(ctx, c, o)
		return r, err
	})
}

// copies returns an empty set of copies of the run of a case. The caller must close it.
func (all Systems) copies(c Case, o runs.Options) (*runs.Copies, error) {
	_, spec, err := all.spec(&c, o)
	return runs.NewCopies(spec), err
}

// childName selects the harness's entry point in a child process.
const childName = "harness"

// children returns the table for launch.ChildMain.
func (all Systems) children() map[string]launch.Main {
	return map[string]launch.Main{childName: runs.Child(all.plan), settings.SamplerName: all.writeSamples}
}

// plan decodes a childInput from JSON and returns the plan of its run. It is called in the child process.
func (all Systems) plan(in []byte, out *runs.Output) (runs.Plan, error) {
	var input childInput
	if err := json.Unmarshal(in, &input); err != nil {
		return runs.Plan{}, err
	}
	c := input.Case
	s, err := all.get(c.System)
	if err != nil {
		return runs.Plan{}, err
	}
	s.Strict, s.Allow, s.Accept = input.Strict, input.Allow, input.Accept
	s = s.withEnvironment(c.Surroundings).with(input.Remedy)
	model, err := netmodel.Named(s.Network)
	if err != nil {
		return runs.Plan{}, err
	}
	start, err := sim.ParseStart(c.Start)
	if err != nil {
		return runs.Plan{}, err
	}
	if start.IsZero() {
		start = s.Start
	}
	injections := c.injections(s)
	return runs.Plan{
		World: sim.Options{Seed: c.Seed, Model: model, Schedule: c.Schedule, Mains: s.Main != nil, Start: start,
			Branches: nemesis.Reseeds(c.Seed, c.Branches), Pace: c.pace()},
		Topology:   s.topology(),
		Faults:     c.Faults,
		Branches:   c.Branches,
		Injections: injections,
		Duration:   c.end(),
		New:        func(w *sim.World) runs.System { return newRun(w, s, c, injections, out) },
		Adopt:      func(running runs.System) { running.(*run).adopt(c, injections) },
	}, nil
}
