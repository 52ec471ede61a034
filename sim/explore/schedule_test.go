package explore_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tribune/sim/explore"
)

// A timedCase takes as many seconds as it costs.
type timedCase struct {
	number       uint64
	parent       uint64
	cost         int
	isSupplement bool
}

// timed is a subject with a costly case in every fifty, and a supplement for each even number.
type timed struct {
	failing timedCase

	mu            sync.Mutex
	running, peak int
}

const costly = 30

func (s *timed) Cost(number uint64) int {
	if number%50 == 25 {
		return costly
	}
	return 0
}

func (s *timed) Fresh(number uint64) timedCase {
	return timedCase{number: number, cost: max(s.Cost(number), 1)}
}

func (s *timed) Vary(number uint64, parent, _ timedCase) timedCase {
	c := s.Fresh(number)
	if s.Cost(number) == 0 {
		c.parent = parent.number
	}
	return c
}

func (s *timed) Supplements(number uint64) []timedCase {
	if number%2 != 0 {
		return nil
	}
	return []timedCase{{number: number, cost: 1, isSupplement: true}}
}

func (s *timed) Run(ctx context.Context, c timedCase) (explore.Outcome, error) {
	s.count(1)
	defer s.count(-1)
	select {
	case <-time.After(time.Duration(c.cost) * time.Second):
	case <-ctx.Done():
	}
	outcome := explore.Outcome{Features: []string{fmt.Sprint(c.number%7, c.isSupplement)}}
	if c.number == s.failing.number && c.isSupplement == s.failing.isSupplement {
		outcome.Failure = "planted"
	}
	return outcome, nil
}

func (s *timed) count(change int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running += change
	s.peak = max(s.peak, s.running)
}

// exploreTimed explores 100 cases in virtual time, and returns the reported ones and that time.
func exploreTimed(t *testing.T, s explore.Subject[timedCase], parallel int) (cases []timedCase, took time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		o := explore.Options{First: 1, Last: 100, Parallel: parallel, Again: 25}
		e := explore.New(s, o, func(r explore.Run[timedCase]) { cases = append(cases, r.Case) })
		if err := e.Explore(t.Context()); err != nil {
			t.Fatal(err)
		}
		took = time.Since(start)
	})
	return cases, took
}

func TestCostlyCasesAndRepeatsOverlap(t *testing.T) {
	want, serial := exploreTimed(t, &timed{}, 1)
	for _, test := range []struct {
		parallel, wantPeak int
		limit              time.Duration
	}{
		{2, 2, serial/2 + 2*time.Second},
		{16, 16, (costly + 8) * time.Second}, // one costly run, and the other rounds
		{64, 16, (costly + 8) * time.Second},
	} {
		s := &timed{}
		got, took := exploreTimed(t, s, test.parallel)
		if !slices.Equal(got, want) {
			t.Errorf("Explore() with Parallel %d reports\n%v\nwant the same as with 1:\n%v", test.parallel, got, want)
		}
		if took > test.limit || s.peak != test.wantPeak {
			t.Errorf("Explore() with Parallel %d takes %v with %d runs at once, want at most %v with %d",
				test.parallel, took, s.peak, test.limit, test.wantPeak)
		}
	}
}

func TestCostlyCasesDelayNoEarlyFailure(t *testing.T) {
	for _, parallel := range []int{1, 2, 16} {
		cases, took := exploreTimed(t, &timed{failing: timedCase{number: 2, isSupplement: true}}, parallel)
		if len(cases) != 3 || took > 4*time.Second {
			t.Errorf("Explore() with Parallel %d reports %v after %v, want cases 1, 2 and its supplement within 4s", parallel, cases, took)
		}
	}
}

func TestSupplementsChangeNoOtherCase(t *testing.T) {
	withoutOptions := struct{ explore.Subject[timedCase] }{&timed{}}
	want, _ := exploreTimed(t, withoutOptions, 4)
	all, _ := exploreTimed(t, &timed{}, 4)
	got := slices.DeleteFunc(slices.Clone(all), func(c timedCase) bool { return c.isSupplement })
	if len(all) != 150 || !slices.Equal(got, want) {
		t.Errorf("Explore() reports %d cases, and besides supplements\n%v\nwant 150, and\n%v", len(all), got, want)
	}
}

func TestTimeEndsAnExplorationAfterASupplement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var last timedCase
		o := explore.Options{First: 1, Time: 1500 * time.Millisecond} // it ends during case 2
		err := explore.New(&timed{}, o, func(r explore.Run[timedCase]) { last = r.Case }).Explore(t.Context())
		if err != nil || last.number != 2 || !last.isSupplement {
			t.Errorf("Explore() = %v, after %+v; want nil, after the supplement of case 2", err, last)
		}
	})
}
