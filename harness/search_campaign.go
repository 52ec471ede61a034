package harness

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"tribune/sim/casefile"
	"tribune/sim/explore"
	"tribune/sim/explore/worker"
	"tribune/sim/launch"
	"tribune/sim/runs"
)

// serveMu is locked by the first call of Find in a campaign worker, and never unlocked. Calls from parallel
// subtests block until the process exits.
var serveMu sync.Mutex

// serveCampaign runs cases for the campaign that has started this test binary, and ends the process.
func (all Systems) serveCampaign(name string, s System, o Search) {
	serveMu.Lock()
	if o.Unguided || o.Branch || len(o.Cover) > 0 {
		fmt.Fprintln(os.Stderr, "harness: a campaign ignores Unguided, Branch and Cover of the search")
	}
	build, err := launch.Identity("")
	if err == nil {
		cases := all.newSubject(name, s, o)
		err = worker.Search[Case]{
			Name: name, Build: build, Input: cases.input(),
			Subject: tolerantSubject{cases},
			Format: func(c Case, comment string) []byte {
				c = cases.excuses.caseOfFailure(c)
				c.Allow.MissedFaults = true // implied for generated cases, but the file does not record c.generated
				return casefile.Write(c, Case{}, comment)
			},
			Parse: func(text []byte) (c Case, err error) {
				c.verbatim = true
				if _, err = casefile.Read("case", text, &c); err == nil && c.System != name {
					err = fmt.Errorf("the case belongs to system %q", c.System)
				}
				if err == nil {
					err = s.validateCase(c)
				}
				return c, err
			},
			Shrink:  cases.shrinkForCampaign,
			Command: func(Case, bool) string { return os.Args[0] + " -" + caseFlag },
		}.Serve(context.Background())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "harness:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

// input describes what the cases are generated from, so that a campaign does not vary those of an earlier System.
// A System has functions and cannot be printed. A sample of cases shows just the part of it that cases keep.
func (s subject) input() string {
	const sampleSize = 200
	var b strings.Builder
	fmt.Fprintf(&b, "%s %+v\n", s.name, s.bounds)
	for number := range uint64(sampleSize) {
		fmt.Fprintln(&b, oneLine(s.Fresh(number)))
	}
	return b.String()
}

// tolerantSubject reports a case without a result as a failure. An error would stop every worker that runs the case.
type tolerantSubject struct{ subject }

func (t tolerantSubject) Run(ctx context.Context, c Case) (explore.Outcome, error) {
	outcome, err := t.subject.Run(ctx, c)
	if err != nil && ctx.Err() == nil {
		return explore.Outcome{Failure: "a run has no result"}, nil
	}
	return outcome, err
}

// shrinkForCampaign shrinks a failing case. It executes one run at a time, since it has only one of a worker's
// processors.
func (s subject) shrinkForCampaign(ctx context.Context, c Case, cause string,
	limit time.Duration) (Case, string, error) {
	r, err := s.all.runWithRetry(ctx, c, runs.Options{Passages: maxHits})
	if err == nil && r.reported.Kind != cause { // a second run has failed, perhaps on another worker
		s.excuses = newExcuseLog()
		_, _ = s.Run(ctx, c) // after an error, the failure does not reproduce
		c = s.excuses.caseOfFailure(c)
		r, err = s.all.runWithRetry(ctx, c, runs.Options{Passages: maxHits})
	}
	if err != nil {
		return c, "", s.withRemedies(c, err)
	}
	if r.reported.Kind != cause {
		return c, "", fmt.Errorf("the failure of the case did not reproduce: %w", ErrDiverged)
	}
	f := &Finding{Kind: cause, Found: c, Smallest: r}
	o := Search{Shrink: limit, Parallel: 1, Bounds: s.bounds, Logf: func(string, ...any) {}}
	if err := s.all.shrink(ctx, s.system, o, f); err != nil {
		return c, "", err
	}
	if err := s.all.completeFinding(ctx, s.system, o, f); err != nil {
		return c, "", err
	}
	return f.Smallest.Case, f.Smallest.Describe() + f.loadHint, nil
}

// defineBuildFlag defines -harness.build, which copies this test binary and exits. The binary has already been
// rebuilt with the patched runtime, so the copy needs neither Go nor the sources.
func defineBuildFlag() {
	flag.Func("harness.build", "`FILE`: write this test binary there instead of running tests, for simctl campaign -test",
		func(file string) error {
			program, err := os.ReadFile("/proc/self/exe")
			if err != nil {
				return err
			}
			// Replace the file by renaming: a running campaign may have the old one open.
			if err := os.WriteFile(file+".new", program, 0o755); err != nil {
				return err
			}
			if err := os.Rename(file+".new", file); err != nil {
				return err
			}
			os.Exit(0)
			return nil
		})
}
