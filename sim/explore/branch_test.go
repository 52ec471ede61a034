package explore_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/sim/explore"
	"tribune/sim/trace"
)

// dice is a subject that throws a die each second, and fails if all six throws are sixes. A case is the string
// of its throws. A variation replaces all throws, as a different seed would.
type dice struct {
	asBlocks bool // report states as basic blocks instead of features
}

const throws = 6

func (s dice) Fresh(number uint64) string             { return s.Branch(number, "", 0) }
func (s dice) Vary(number uint64, _, _ string) string { return s.Fresh(number) }

func (dice) Branch(number uint64, parent string, at time.Duration) string {
	c, rng := parent[:at/time.Second], rand.New(rand.NewPCG(number, 1))
	for len(c) < throws {
		c += fmt.Sprint(1 + rng.IntN(6))
	}
	return c
}

func (s dice) Run(_ context.Context, c string) (explore.Outcome, error) {
	o := explore.Outcome{Fingerprint: c, Cutoff: throws * time.Second}
	sixes := len(c) - len(strings.TrimLeft(c, "6"))
	for n := 1; n <= sixes; n++ {
		m := trace.Moment{At: time.Duration(n) * time.Second}
		if s.asBlocks {
			m.Blocks = []uint32{uint32(n)}
		} else {
			m.Features = []string{fmt.Sprint("leading sixes: ", n)}
		}
		o.Moments, o.Features = append(o.Moments, m), append(o.Features, m.Features...)
	}
	if sixes == throws {
		o.Failure = "all sixes"
	}
	return o, nil
}

func allRuns(t *testing.T, s explore.Subject[string], o explore.Options, seeds ...string) (all []explore.Run[string]) {
	t.Helper()
	e := explore.New(s, o, func(r explore.Run[string]) { all = append(all, r) })
	for _, c := range seeds {
		e.Seed(c)
	}
	if err := e.Explore(t.Context()); err != nil {
		t.Fatal(err)
	}
	return all
}

// One fresh case in 46,656 fails.
func TestBranchingFindsRareFailure(t *testing.T) {
	for _, s := range []dice{{asBlocks: false}, {asBlocks: true}} {
		for first := uint64(1); first < 5000; first += 1000 {
			o := explore.Options{First: first, Last: first + 499, Branch: true}
			all := allRuns(t, s, o)
			if last := all[len(all)-1]; last.Outcome.Failure == "" || !last.Branched {
				t.Errorf("Explore(%+v, %+v): last run = %+v, want a branch that fails", s, o, last)
			}
			if o.Parallel = 5; !reflect.DeepEqual(allRuns(t, s, o), all) {
				t.Errorf("Explore(%+v, %+v) reported different runs than a sequential search, want the same", s, o)
			}
			o.Branch = false
			if slices.ContainsFunc(allRuns(t, s, o), func(r explore.Run[string]) bool { return r.Branched }) {
				t.Errorf("Explore(%+v, %+v) generated a branch, want none", s, o)
			}
		}
	}
}

// earlyCutoff is a dice subject whose Outcome.Cutoff is at its first moment.
type earlyCutoff struct{ dice }

func (s earlyCutoff) Run(ctx context.Context, c string) (explore.Outcome, error) {
	o, err := s.dice.Run(ctx, c)
	o.Cutoff = time.Second
	return o, err
}

func TestNoBranchAtTheCutoff(t *testing.T) {
	all := allRuns(t, earlyCutoff{dice{asBlocks: true}}, explore.Options{First: 1, Last: 200, Branch: true})
	if slices.ContainsFunc(all, func(r explore.Run[string]) bool { return r.Branched }) ||
		!slices.ContainsFunc(all, func(r explore.Run[string]) bool { return r.Kept && r.NewBlocks > 0 }) {
		t.Errorf("Explore() reported %+v, want no branch, and a case that is kept for its blocks", all)
	}
}

// noisy is a dice subject with a distinct feature for every case. It records the times at which it is asked to branch.
type noisy struct {
	dice
	branchTimes *[]time.Duration
}

const noisyMoment = time.Millisecond

func (s noisy) Branch(number uint64, parent string, at time.Duration) string {
	*s.branchTimes = append(*s.branchTimes, at)
	return s.dice.Branch(number, parent, at)
}

func (s noisy) Run(ctx context.Context, c string) (explore.Outcome, error) {
	o, err := s.dice.Run(ctx, c)
	o.Features = []string{c}
	o.Moments = append(o.Moments, trace.Moment{At: noisyMoment, Features: o.Features})
	return o, err
}

func TestBlocksReplaceFeaturesAsOrigins(t *testing.T) {
	var branchTimes []time.Duration
	allRuns(t, noisy{dice{asBlocks: true}, &branchTimes}, explore.Options{First: 1, Last: 200, Branch: true}, "611111")
	if len(branchTimes) == 0 || slices.Contains(branchTimes, noisyMoment) {
		t.Errorf("Explore branched at %v, want branches, and none at %v, which has only features",
			branchTimes, noisyMoment)
	}
}

func TestSeededCasesAlternateWithGenerated(t *testing.T) {
	var got []string
	for _, r := range allRuns(t, dice{}, explore.Options{First: 1, Last: 40}, "111111", "666661") {
		if r.Seeded {
			got = append(got, fmt.Sprint(r.Number, " ", r.Case, " ", r.Kept))
		}
	}
	if want := []string{"2 111111 false", "4 666661 true"}; !slices.Equal(got, want) {
		t.Errorf("Explore(): seeded runs = %q, want %q", got, want)
	}
}

func TestBranchNeedsABrancher(t *testing.T) {
	e := explore.New(&combinationLock{word: "abc"}, explore.Options{Last: 1, Branch: true}, func(explore.Run[string]) {})
	if err := e.Explore(t.Context()); err == nil || !strings.Contains(err.Error(), "has no method Branch") {
		t.Errorf("Explore = %v, want an error about the method Branch", err)
	}
}

func TestCosts(t *testing.T) {
	found := func(s int) explore.Cost {
		return explore.Cost{Cases: s, Time: time.Duration(s) * time.Second, Found: true}
	}
	missed := explore.Cost{Cases: 50, Time: 2 * time.Second}
	for want, costs := range map[string]explore.Costs{
		"found in 3 of 3 searches, 13.0 s in total; median: 3.0 s, 3 cases":            {found(9), found(1), found(3)},
		"found in 2 of 3 searches, 12.0 s in total; median: 9.0 s, 9 cases":            {found(9), missed, found(1)},
		"found in 1 of 3 searches, 13.0 s in total; median: more than 2.0 s, 50 cases": {missed, found(9), missed},
		"found in 2 of 2 searches, 10.0 s in total; median: 5.0 s, 5 cases":            {found(9), found(1)},
		"found in 1 of 2 searches, 3.0 s in total; median: more than 1.5 s, 25 cases":  {missed, found(1)},
	} {
		if got := costs.String(); got != want {
			t.Errorf("String() of %#v = %q, want %q", costs, got, want)
		}
	}
}
