package harness

import (
	"errors"
	"regexp"
	"time"

	"tribune/linearizability"
	"tribune/page"
	"tribune/sim"
	"tribune/sim/exercise"
	"tribune/sim/likelihood"
	"tribune/sim/nemesis"
	"tribune/sim/runs"
	"tribune/sim/trace"
)

// Result is the result of a run.
type Result struct {
	Case        Case
	Problem     string                    // "" if there is none
	Anomalies   []linearizability.Anomaly // descriptions of the problem, with the operations involved
	Fingerprint string                    // equal for identical runs
	Reached     []string                  // the states that guide a search
	Virtual     time.Duration             // length of the run, in virtual time
	Healed      time.Duration             // when the fault phase ended and all faults were healed
	History     []linearizability.Op
	Faults      []nemesis.FaultRecord
	// Exercised counts the operations that succeeded and the faults that were injected, by kind, and lists
	// what the run did not exercise.
	Exercised  exercise.Summary
	Roles      []RoleInterval // sorted by At
	Violations []sim.Violation
	Ends       []End          // processes that ended with an error
	Recoveries []sim.Recovery // panics that nodes recovered and logged
	Deadlocks  []string       // goroutines that were stuck on locks, which may explain a problem
	Said       string         // standard error of the run, which Stderr returns
	// Likelihood shows how likely the problem was over time; see ReplayOptions.Futures.
	Likelihood likelihood.Curve

	// Problems has the first problem of each kind, including accepted ones. The field Problem is the text of one of them.
	Problems []Problem
	// Goals tells for each goal whether the run has reached it; see System.Goals.
	Goals map[string]bool
	Kills []Kill // of the nodes and their sidecars, in order
	// Caveats are what the run has noticed beside its checks, such as a call of C code, a busy loop or a cluster that the
	// program never uses. They may explain a problem. One with which a pass would mean nothing, such as C code, also fails the
	// run or its search, unless System.Accept accepts it.
	Caveats []string

	// observed is what the process of the run has seen. Embedding it would export its fields. Where one has a public
	// counterpart above, only that is kept up to date.
	observed observations

	// What package runs and the parent process have seen.
	missed   []nemesis.Miss
	hits     []nemesis.Hit
	blocks   []trace.Moment // when each block of code first ran, if Search.Cover is set
	realTime time.Duration  // length of the run, in real time
	work     uint64         // its events and turns of goroutines, which do not depend on the machine

	// What the description of the run needs of its System.
	agents    []string         // see cluster.agents
	roleLines []*regexp.Regexp // those of System.RoleLines

	// What the checks have found.
	reported  Problem        // the one in the field Problem, or zero
	failures  []page.Finding // all violations and panics that are problems and not accepted
	noVerdict bool           // the run, or the check of its result, returned an error
	verdict   linearizability.Result
	weakened  string   // the part of a typedWorkload's check that could not be done, if any
	notes     []string // see Systems.testAdvice
	doubts    []doubt  // see subject.testExcuses
	isSecond  bool     // the result is from Systems.runWithout
}

// End records that a node's process panicked, exited with a nonzero status or was ended by a signal that it does
// not handle, or that its Program returned an error. Kills and crashes are not recorded.
type End struct {
	At   time.Duration
	Node string
	Text string // the error; for a panic it begins with "panic: "
	// Logged is the line in which the process has logged the message of its panic with further details, or "".
	Logged string
	// Stopped is set if the process had been asked to stop, by a fault or at the end of the run.
	Stopped bool

	Started  time.Duration // when the process had started
	Panicked bool
	Signaled bool   // a signal has ended it
	Said     string // the message of its panic, or the last line that it printed before it exited; may be empty
}

// newEnd returns the End of a process with an error, without its times and its node.
func newEnd(err error) End {
	end := End{Text: err.Error()}
	if p, ok := errors.AsType[*sim.PanicError](err); ok {
		end.Panicked, end.Said = true, p.Text
	}
	if exit, ok := errors.AsType[*sim.ExitError](err); ok {
		end.Said = exit.Said
	}
	_, end.Signaled = errors.AsType[*sim.SignalError](err)
	return end
}

// RoleInterval is a period in which a node had a role.
type RoleInterval struct {
	Role, Node  string
	At, Until   time.Duration
	Term        uint64 // 0 for roles without terms
	incarnation int    // which start of the node's process held the role
}

// newResult returns the result of a run, before its checks.
func newResult(s System, c Case, facts runs.Facts, observed observations) Result {
	r := Result{
		Case:        c,
		Fingerprint: facts.Fingerprint,
		Reached:     nemesis.Reached(facts.Passages, facts.Faults),
		Virtual:     facts.Virtual,
		Healed:      facts.Healed,
		Faults:      facts.Faults,
		Violations:  facts.Violations,
		Deadlocks:   facts.Deadlocks,
		Said:        facts.Stderr,

		History:    observed.History,
		Roles:      observed.Roles,
		Ends:       observed.Ends,
		Recoveries: observed.Recoveries,
		Goals:      observed.Goals,
		Kills:      observed.Kills,
		Caveats:    observed.Caveats,

		observed: observed,
		missed:   withoutIneffective(facts.Missed),
		hits:     facts.Passages,
		blocks:   facts.Blocks,
		work:     facts.Events + facts.Turns.Count,
		agents:   s.cluster.agents(),
	}
	for _, line := range s.RoleLines {
		r.roleLines = append(r.roleLines, regexp.MustCompile(line)) // validated
	}
	return r
}
