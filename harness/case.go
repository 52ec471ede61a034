package harness

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"tribune/linearizability"
	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/exercise"
	"tribune/sim/explore"
	"tribune/sim/launch"
	"tribune/sim/likelihood"
	"tribune/sim/nemesis"
	"tribune/sim/runs"
)

// Case determines a run of a system. Clients, Duration and the Surroundings default to the system's.
type Case struct {
	System       string           `yaml:"system"`
	Seed         uint64           `yaml:"seed"`
	Clients      int              `yaml:"clients"`
	Duration     nemesis.Duration `yaml:"duration"` // of the fault phase
	Faults       []nemesis.Fault  `yaml:"faults"`
	Surroundings `yaml:",inline"`
	// Branches change the random numbers and the faults from given moments on.
	Branches []nemesis.Branch `yaml:"branches" json:",omitempty"`
	// Start is the time at which the run begins, such as 2038-01-19 (sim.ParseStart); "": the system's.
	Start string `yaml:"start"`
	// Allow adds to System.Allow.
	Allow Allow `yaml:"allow"`

	origin    origin
	generated bool   // by a search, so its faults need not be injected
	binary    string // the program that makes the run; "": this one
}

// end is the end of the fault phase.
func (c Case) end() time.Duration { return nemesis.End(c.Duration.Duration, c.Branches) }

// injections draws the injections of the case's faults.
func (c Case) injections(s System) []nemesis.Strike {
	return s.topology().DrawBranched(c.Faults, c.Seed, c.Duration.Duration, c.Branches)
}

// Result is the result of a run.
type Result struct {
	Case        Case
	Problem     string                    // "" if there is none
	Anomalies   []linearizability.Anomaly // the problem in sentences, with the operations involved
	Fingerprint string                    // equal for runs that are equal
	Reached     []string                  // the states that guide a search
	Virtual     time.Duration
	Healed      time.Duration // the end of all faults
	History     []linearizability.Op
	Faults      []nemesis.Struck
	// Exercised counts the operations that succeeded and the faults that were injected, by kind, and has warnings
	// about what the run did not exercise.
	Exercised  exercise.Summary
	Roles      []Held // in the order of At
	Violations []sim.Violation
	Ends       []End  // of processes that failed
	Said       string // standard error of the run, with the stacks of panics
	// Likelihood shows how likely the problem was over time, if Told.Futures asks for it.
	Likelihood likelihood.Curve

	afterFaults, atEnd responses
	health             []health
	missed             []nemesis.Miss
	broken             bool   // the run has no verdict
	loopback           string // why clients may not reach a node
	hits               []nemesis.Passage
	blocks             []explore.Moment
	verdict            linearizability.Result
	took               time.Duration // real time
}

// End is the end of a node's process after a panic, or an error of its Program.
type End struct {
	At   time.Duration
	Node string
	Text string // the error; of a panic it begins with "panic: "
}

// Held is a period in which a node had a role.
type Held struct {
	Role, Node  string
	At, Until   time.Duration
	Term        uint64 // 0 for roles without terms
	incarnation int    // the number of the node's process
}

// childResult is the system's part of a result, which the run's process sends.
type childResult struct {
	History []linearizability.Op
	Roles   []Held
	Ends    []End
	Broken  string // why there is no result

	AfterFaults, AtEnd responses
	Health             []health // by node
	Loopback           string   // why clients may not reach a node
}

// Run runs a case in a process of its own and checks it. An error means that there is no
// result; problems of the system are in Result.Problem.
func (all Systems) Run(ctx context.Context, c Case) (Result, error) {
	r, _, err := all.run(ctx, c, runs.Options{Passages: hits})
	r.explain()
	return r, err
}

// hits is the number of hits of a trigger by one node that count as states.
const hits = 64

// watchdogTimeout is the real time without progress of virtual time after which a run is given up.
const watchdogTimeout = 30 * time.Second

// order completes a case, and returns its system and the order for its run.
func (all Systems) order(c *Case, o runs.Options) (System, runs.Order, error) {
	s, err := all.get(c.System)
	if _, known := all[c.System]; !known {
		err = at("system", err)
	}
	if err == nil {
		c.Clients = cmp.Or(c.Clients, s.Clients)
		c.Duration.Duration = cmp.Or(c.Duration.Duration, s.Duration)
		err = s.validCase(*c)
	}
	if err != nil {
		return s, runs.Order{}, c.wrap(err)
	}
	return s, runs.Order{Name: c.System, Seed: c.Seed, Binary: c.binary, Child: child, Input: c, Watch: watchdogTimeout,
		Options: o}, nil
}

// run runs and checks a case. It returns the trace of the run if the options ask for it.
func (all Systems) run(ctx context.Context, c Case, o runs.Options) (r Result, recording []byte, err error) {
	s, order, err := all.order(&c, o)
	if err != nil {
		return Result{Case: c}, nil, err
	}
	var trace bytes.Buffer
	var a childResult
	start := time.Now()
	facts, err := runs.Run(ctx, order, runs.Listener[any]{Trace: &trace}, &a)
	r = Result{
		Case: c, Fingerprint: facts.Fingerprint, Reached: nemesis.Reached(facts.Passages, facts.Faults),
		Virtual: facts.Virtual, Healed: facts.Healed, History: a.History, Faults: facts.Faults, Roles: a.Roles,
		Violations: facts.Violations, Ends: a.Ends, Said: facts.Stderr, hits: facts.Passages, took: time.Since(start),
		afterFaults: a.AfterFaults, atEnd: a.AtEnd, health: a.Health, missed: facts.Missed, loopback: a.Loopback,
		blocks: facts.Blocks,
	}
	switch {
	case err != nil:
	case a.Broken != "":
		err = c.wrap(fmt.Errorf("%s\n%s", a.Broken, r.Said))
	default:
		if err = r.check(s); err != nil {
			err = c.wrap(err)
		}
	}
	r.broken = err != nil
	return r, trace.Bytes(), err
}

const child = "harness"

// children is the table for launch.ChildMain.
func (all Systems) children() map[string]launch.Main {
	return map[string]launch.Main{child: runs.Child(all.plan)}
}

// plan is the run of a case in JSON, in the process that was started for it.
func (all Systems) plan(in []byte, _ *runs.Output) (runs.Plan, error) {
	var c Case
	if err := json.Unmarshal(in, &c); err != nil {
		return runs.Plan{}, err
	}
	s, err := all.get(c.System)
	if err != nil {
		return runs.Plan{}, err
	}
	s = s.in(c.Surroundings)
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
			Branches: nemesis.Reseeds(c.Seed, c.Branches)},
		Cast:     s.topology(),
		Faults:   c.Faults,
		Branches: c.Branches,
		Strikes:  injections,
		Duration: c.end(),
		New:      func(w *sim.World) runs.System { return newRun(w, s, c, injections) },
	}, nil
}
