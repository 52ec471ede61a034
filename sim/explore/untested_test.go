package explore_test

import (
	"context"
	"testing"

	"tribune/sim/exercise/untested"
	"tribune/sim/explore"
)

// idle is a subject all of whose runs have one gap. A case is its number.
type idle struct{ failing uint64 }

func (idle) Fresh(number uint64) uint64             { return number }
func (idle) Vary(number uint64, _, _ uint64) uint64 { return number }

func (s idle) Run(_ context.Context, c uint64) (explore.Outcome, error) {
	outcome := explore.Outcome{Gaps: []untested.Gap{{Subject: "put"}}}
	if c == s.failing {
		outcome.Failure = "bug"
	}
	return outcome, nil
}

func TestUntested(t *testing.T) {
	for _, c := range []struct {
		cases, failing uint64
		want           int
	}{
		{cases: 9, want: 0}, // although each case runs twice
		{cases: 10, want: 1},
		{cases: 20, failing: 15, want: 0},
	} {
		options := explore.Options{First: 1, Last: c.cases, Again: 1, KeepGoing: true}
		e := explore.New(idle{c.failing}, options, func(explore.Run[uint64]) {})
		if err := e.Explore(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := e.Untested(); len(got) != c.want {
			t.Errorf("Untested() after %d cases, of which number %d fails = %v, want %d gaps", c.cases, c.failing, got, c.want)
		}
	}
}
