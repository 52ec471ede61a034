package untested_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"tribune/sim/exercise/untested"
)

func TestConclusive(t *testing.T) {
	type run = []untested.Gap
	var (
		noPut     = untested.Gap{Subject: "put", Text: "no put succeeded"}
		missed    = untested.Gap{Text: "never injected", Subject: "fault 1"}
		noEffect  = untested.Gap{Text: "no effect", Subject: "fault 1"}
		missedToo = untested.Gap{Text: "never injected", Subject: "fault 2"}
		certain   = untested.Gap{Subject: "tour", MinRuns: 1}
		rare      = untested.Gap{Subject: "goal", MinRuns: 100}
	)
	times := func(n int, gaps ...untested.Gap) []run { return slices.Repeat([]run{gaps}, n) }
	for _, c := range []struct {
		name string
		runs []run
		want []untested.Gap
	}{
		{"no run", nil, nil},
		{"nine runs", times(9, noPut), nil},
		{"ten runs", times(10, noPut), run{noPut}},
		{"the first run has no gap", append(times(1), times(20, noPut)...), nil},
		{"the last run has no gap", append(times(20, noPut), nil), nil},
		{"a gap of some runs", append(times(5, noPut), times(5, missed, noPut)...), run{noPut}},
		{"one subject", append(times(5, missed), times(5, noEffect)...), run{missed}},
		{"two subjects", append(times(10, missed), times(10, missedToo)...), nil},
		{"independent of luck", times(1, noPut, certain), run{certain}},
		{"independent of luck in one run only", []run{{certain}, {{Subject: certain.Subject}}}, nil},
		{"too few runs for what is rare", times(99, rare, noPut), run{noPut}},
		{"enough runs for what is rare", times(100, rare), run{rare}},
	} {
		var shared untested.Shared
		for _, gaps := range c.runs {
			shared.Add(gaps)
		}
		if diff := cmp.Diff(c.want, shared.Conclusive()); diff != "" {
			t.Errorf("%s: Conclusive() (-want +got):\n%s", c.name, diff)
		}
	}
}

func TestUnusualRunsCloseOnlySomeGaps(t *testing.T) {
	var (
		noPut = untested.Gap{Subject: "put"}
		goal  = untested.Gap{Subject: "goal", MinRuns: 12, AnyRun: true}
	)
	for _, c := range []struct {
		name    string
		usual   int              // runs with both gaps
		unusual [][]untested.Gap // the gaps of each such run
		want    []untested.Gap
	}{
		{"one reaches the goal", 20, [][]untested.Gap{nil, {goal}}, []untested.Gap{noPut}},
		{"they count for the goal", 10, [][]untested.Gap{{goal}, {goal}}, []untested.Gap{noPut, goal}},
		{"and for nothing else", 9, [][]untested.Gap{{noPut}}, nil},
	} {
		var shared untested.Shared
		for _, gaps := range c.unusual {
			shared.AddUnusual(gaps)
		}
		for range c.usual {
			shared.Add([]untested.Gap{noPut, goal})
		}
		if diff := cmp.Diff(c.want, shared.Conclusive()); diff != "" {
			t.Errorf("%s: Conclusive() (-want +got):\n%s", c.name, diff)
		}
	}
}
