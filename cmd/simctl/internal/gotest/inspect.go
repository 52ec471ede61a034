package gotest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"tribune/cmd/simctl/internal/interleaving"
	"tribune/cmd/simctl/internal/testbed"
	"tribune/page"
	"tribune/sim/runs/debugger"
	"tribune/sim/runs/snapshots"
	"tribune/sim/trace"
)

// ErrNotOne reports that a Suite has more or less than the one run that Record needs.
var ErrNotOne = errors.New("select one test with -run, and one seed with -seeds")

// A Recording is a run with its trace.
type Recording struct {
	suite   *Suite
	pkg     *pkg
	test    test
	outcome *outcome
	trace   []byte
	took    time.Duration

	explanation *interleaving.Explanation // after Explain
}

// Record runs the suite's only test under its only seed.
func (s *Suite) Record(ctx context.Context) (*Recording, error) {
	r := &Recording{suite: s}
	tests := 0
	for _, p := range s.packages {
		if p.err != nil {
			return nil, p.err
		}
		if tests += len(p.tests); len(p.tests) > 0 {
			r.pkg, r.test = p, p.tests[0]
		}
	}
	if tests != 1 || len(s.o.Seeds) != 1 {
		return nil, fmt.Errorf("%w (tests: %d, seeds: %d)", ErrNotOne, tests, len(s.o.Seeds))
	}
	if r.pkg.refused != "" {
		return nil, fmt.Errorf("%s is not simulated: %s", r.test.name, r.pkg.refused)
	}
	var err error
	if r.pkg.binary, err = s.build(r.pkg); err != nil {
		return nil, err
	}
	spec := s.spec(r.pkg, r.test, s.o.Seeds[0])
	spec.Trace, spec.RunOn = true, spec.Strict
	start := time.Now()
	r.outcome, r.trace = execute(ctx, r.pkg, r.test, spec)
	if o := lookFurther(ctx, r.pkg, r.test, r.outcome); o != r.outcome {
		r.outcome, r.trace = execute(ctx, r.pkg, r.test, o.spec)
	}
	r.outcome.spec.Trace = false // replays need none
	r.took = time.Since(start)
	return r, ctx.Err()
}

// Failed reports whether the test failed.
func (r *Recording) Failed() bool { return r.outcome.status == failed }

// IsSimulated reports whether the test could run on the simulated machine.
func (r *Recording) IsSimulated() bool { return r.outcome.status != notSimulated }

// String describes the outcome.
func (r *Recording) String() string {
	if r.explanation != nil {
		return r.explanation.String()
	}
	o := r.outcome
	text := [...]string{skipped: "skipped", passed: "passed", notSimulated: "not simulated: ", failed: "failed: "}[o.status]
	return fmt.Sprintf("%s, seed %d, %v: %s%s", r.test.name, o.seed, o.result.Virtual.Round(time.Microsecond), text, o.message)
}

// Debugger returns a session that writes to out. It starts at the first failure, if the trace has one.
func (r *Recording) Debugger(out io.Writer) (*debugger.Session, error) {
	events, err := debugger.ReadAll(bytes.NewReader(r.trace))
	if len(events) == 0 { // the trace of a process that died ends abruptly, and is still useful
		return nil, err
	}
	if r.explanation != nil {
		return r.debugTurns(events, out)
	}
	replay := func(ctx context.Context, at snapshots.Stop) (snapshots.Snapshot, error) {
		return r.look(ctx, r.outcome.spec, at)
	}
	session := debugger.New(debugger.Run{Events: events, Look: replay}, debugger.Program{}, out)
	if slices.ContainsFunc(events, func(e trace.Event) bool { return e.Kind == trace.Check }) {
		return session, session.Until("kind=check")
	}
	return session, nil
}

// look runs a spec up to a moment.
func (r *Recording) look(ctx context.Context, spec testbed.Spec, at snapshots.Stop) (snapshots.Snapshot, error) {
	spec.Look = &at
	o, _ := execute(ctx, r.pkg, r.test, spec)
	if o.result.Snapshot == nil {
		return snapshots.Snapshot{}, fmt.Errorf("the replay ended before this moment: %s", o.message)
	}
	return *o.result.Snapshot, nil
}

// WritePage writes the report page.
func (r *Recording) WritePage(w io.Writer) error {
	if r.explanation != nil {
		return r.explanation.WritePage(w)
	}
	o := r.outcome
	command := func(flags ...string) string { return r.suite.command(r.pkg, r.test, o.seed, flags...) }
	run := page.Run{
		Facts: page.Facts{
			Scenario: r.test.name, About: r.pkg.path, Seed: o.seed, OK: o.status <= passed, Fingerprint: o.result.Fingerprint,
			Virtual: int64(o.result.Virtual), Took: int64(r.took),
		},
		Remarks: (&verdict{test: r.test, shown: o}).notes(),
		Role:    func(string) string { return "server" },
		Replay: []page.Command{
			{Line: command("-v"), About: "run it again, and print its output"},
			{Line: command("-debug"), About: "inspect its goroutines, sockets and files at any moment"},
		},
	}
	v := page.Verdict{Check: r.test.name, Means: "The test must pass.", Expected: "holds", Got: "holds", OK: true}
	switch o.status {
	case passed:
		run.Verdicts = []page.Verdict{v}
	case failed:
		v.Got, v.OK = "violated", false
		text := strings.Join(append([]string{o.message}, o.details()...), "\n")
		v.Findings = []page.Finding{{Kind: "failure", Text: text, At: int64(o.result.FailedAt)}}
		run.Verdicts = []page.Verdict{v}
	default: // a test that was skipped or not simulated has neither passed nor failed
		run.Warnings = []string{r.String()}
	}
	data, err := page.Build(run, bytes.NewReader(r.trace))
	if err != nil {
		return err
	}
	return page.Write(w, data)
}
