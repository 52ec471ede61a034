package explore_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"tribune/sim/explore"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// bitSetter is a subject whose runs report the first two bytes of their case as Outcome.Seen.
type bitSetter struct{ combinationLock }

func (s *bitSetter) Run(_ context.Context, c string) (explore.Outcome, error) {
	return explore.Outcome{Seen: []byte(c[:2]), Fingerprint: c}, nil
}

func TestSeenBitsAreCounted(t *testing.T) {
	s := &bitSetter{combinationLock{word: "abc"}}
	seen := map[int]bool{}
	e := explore.New(s, explore.Options{First: 1, Last: 40}, func(r explore.Run[string]) {
		novel := 0
		for i, b := range []byte(r.Case[:2]) {
			for bit := range 8 {
				if b>>bit&1 == 1 && !seen[8*i+bit] {
					novel++
					seen[8*i+bit] = true
				}
			}
		}
		if r.Novel != novel || r.Kept {
			t.Errorf("run of %q: Novel = %d, Kept = %t; want %d, false", r.Case, r.Novel, r.Kept, novel)
		}
	})
	if err := e.Explore(t.Context()); err != nil {
		t.Fatal(err)
	}
	if e.Seen() != len(seen) || len(seen) == 0 {
		t.Errorf("Seen() = %d, want %d (and more than 0)", e.Seen(), len(seen))
	}
}

// combinationLock is a subject that fails for exactly one word, with the Failure "open" (the lock has opened).
// Its features show the length of the correct prefix.
type combinationLock struct {
	word         string
	divergeAfter int // number of runs after which runs of one case differ; 0: never

	mu   sync.Mutex
	runs int
}

const letters = "abcdefgh"

func (l *combinationLock) Fresh(n uint64) string {
	rng := rand.New(rand.NewPCG(n, 1))
	b := make([]byte, len(l.word))
	for i := range b {
		b[i] = letters[rng.IntN(len(letters))]
	}
	return string(b)
}

func (l *combinationLock) Vary(n uint64, parent, other string) string {
	rng := rand.New(rand.NewPCG(n, 2))
	b := []byte(parent)
	b[rng.IntN(len(b))] = letters[rng.IntN(len(letters))]
	if rng.IntN(4) == 0 {
		i := rng.IntN(len(b))
		copy(b[i:], other[i:])
	}
	return string(b)
}

func (l *combinationLock) Run(_ context.Context, c string) (explore.Outcome, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.runs++
	o := explore.Outcome{Fingerprint: c}
	if l.divergeAfter > 0 && l.runs > l.divergeAfter {
		o.Fingerprint = fmt.Sprint(l.runs)
	}
	correct := 0
	for correct < len(c) && c[correct] == l.word[correct] {
		correct++
	}
	for i := range correct {
		o.Features = append(o.Features, fmt.Sprintf("prefix %d", i+1))
	}
	if c == l.word {
		o.Failure = "open"
	}
	return o, nil
}

func exploreAll(t *testing.T, s explore.Subject[string], o explore.Options) []explore.Run[string] {
	t.Helper()
	var runs []explore.Run[string]
	e := explore.New(s, o, func(r explore.Run[string]) { runs = append(runs, r) })
	if err := e.Explore(t.Context()); err != nil {
		t.Fatal(err)
	}
	return runs
}

func TestGuidedSearchIsFaster(t *testing.T) {
	o := explore.Options{First: 1, Last: 4000}
	guided := exploreAll(t, &combinationLock{word: "gabehcfd"}, o)
	if last := guided[len(guided)-1]; last.Outcome.Failure != "open" {
		t.Errorf("the guided search found nothing in %d cases, want the word", len(guided))
	}
	o.Unguided = true
	unguided := exploreAll(t, &combinationLock{word: "gabehcfd"}, o)
	if last := unguided[len(unguided)-1]; last.Outcome.Failure != "" || len(unguided) != 4000 {
		t.Errorf("the unguided search ended after %d cases, want 4000 without a failure (is the word too short?)",
			len(unguided))
	}
}

func TestParallelRunsDoNotChangeExploration(t *testing.T) {
	sequential := exploreAll(t, &combinationLock{word: "gabeh"},
		explore.Options{First: 1, Last: 300, Parallel: 1, KeepGoing: true})
	parallel := exploreAll(t, &combinationLock{word: "gabeh"},
		explore.Options{First: 1, Last: 300, Parallel: 7, KeepGoing: true})
	if !reflect.DeepEqual(sequential, parallel) {
		t.Error("Explore() reported different runs with Parallel 1 and 7, want the same")
	}
	for i, r := range sequential {
		if r.Number != uint64(i+1) {
			t.Fatalf("run %d has number %d, want %d", i, r.Number, i+1)
		}
	}
}

func TestExplorationStopsAtFirstFailure(t *testing.T) {
	failures := func(runs []explore.Run[string]) (n int) {
		for _, r := range runs {
			if r.Outcome.Failure != "" {
				n++
			}
		}
		return n
	}
	s := &combinationLock{word: "a"}
	if runs := exploreAll(t, s, explore.Options{First: 1, Last: 200}); failures(runs) != 1 ||
		runs[len(runs)-1].Outcome.Failure == "" {
		t.Errorf("Explore(): %d failures in %d runs, want one at the end", failures(runs), len(runs))
	}
	if runs := exploreAll(t, s, explore.Options{First: 1, Last: 200, KeepGoing: true}); failures(runs) < 5 ||
		len(runs) != 200 {
		t.Errorf("Explore() with KeepGoing: %d failures in %d runs, want at least 5 in 200", failures(runs), len(runs))
	}
}

func TestDeterminismCheckFindsDifferingRuns(t *testing.T) {
	for _, c := range []struct {
		name                  string
		divergeAfter          int
		first, last, interval uint64
		wantCase              uint64 // the case with differing runs; 0: none
	}{
		{"runs differ from the beginning", 1, 1, 200, 50, 1},
		{"short exploration with a later first case", 1, 7, 9, 50, 7},
		{"runs differ later", 40, 1, 200, 50, 50},
		{"runs are equal", 0, 1, 200, 50, 0},
		{"without Again", 1, 1, 200, 0, 0},
	} {
		l := &combinationLock{word: "gabehcfd", divergeAfter: c.divergeAfter}
		runs := exploreAll(t, l, explore.Options{First: c.first, Last: c.last, Again: c.interval})
		if last := runs[len(runs)-1]; last.Differs != (c.wantCase > 0) || last.Number != cmp.Or(c.wantCase, c.last) {
			t.Errorf("%s: the last run is %+v, want a difference in case %d (0: none)", c.name, last, c.wantCase)
		}
	}
	l := &combinationLock{word: "gabehcfd"}
	if exploreAll(t, l, explore.Options{First: 1, Last: 200, Again: 50}); l.runs != 205 {
		t.Errorf("Explore() of 200 cases with Again 50 called Run %d times, want 205", l.runs)
	}
}

func TestAddUsesEarlierCorpus(t *testing.T) {
	var runs []explore.Run[string]
	e := explore.New(&combinationLock{word: "gabehcfd"}, explore.Options{First: 1, Last: 200},
		func(r explore.Run[string]) { runs = append(runs, r) })
	var features []string
	for i := range 7 {
		features = append(features, fmt.Sprintf("prefix %d", i+1))
	}
	e.Add("gabehcfa", features)
	if err := e.Explore(t.Context()); err != nil {
		t.Fatal(err)
	}
	if last := runs[len(runs)-1]; last.Outcome.Failure == "" {
		t.Errorf("Explore() after Add(gabehcfa): last run = %+v, want the failing case gabehcfd", last)
	}
	names, hits := e.Reached()
	if !slices.IsSorted(names) || hits["prefix 7"] < 2 {
		t.Errorf("Reached() = %s, with %d hits of \"prefix 7\"; want sorted names and at least 2 hits",
			strings.Join(names, ", "), hits["prefix 7"])
	}
}

type brokenSubject struct{ *combinationLock }

var errBroken = errors.New("no process could be started")

func (brokenSubject) Run(context.Context, string) (explore.Outcome, error) {
	return explore.Outcome{}, errBroken
}

func TestErrorEndsExploration(t *testing.T) {
	s := brokenSubject{&combinationLock{word: "a"}}
	e := explore.New(s, explore.Options{First: 7}, func(explore.Run[string]) {
		t.Error("Explore() reported a run that returned an error, want no report")
	})
	if err := e.Explore(t.Context()); !errors.Is(err, errBroken) || !strings.Contains(err.Error(), "case 7") {
		t.Errorf("Explore() = %v, want errBroken for case 7", err)
	}
}

func TestContextEndsExploration(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	n := 0
	e := explore.New(&combinationLock{word: "gabehcfd"}, explore.Options{}, func(explore.Run[string]) {
		if n++; n == 20 {
			cancel()
		}
	})
	if err := e.Explore(ctx); err != nil || n != 20 {
		t.Errorf("Explore() = %v after %d runs, want nil after 20", err, n)
	}
}
