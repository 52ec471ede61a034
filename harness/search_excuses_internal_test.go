package harness

import (
	"slices"
	"testing"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func TestExcusedDoubtsAreSeldomTested(t *testing.T) {
	withDoubt := func(cause string, c Case) Result {
		return Result{Case: c, doubts: []doubt{{kind: KindExit, cause: cause}}}
	}
	log := newExcuseLog()
	const cases = 1600
	search := func() (tested []uint64) {
		for seed := range uint64(cases) {
			if r := withDoubt("the lease is lost", Case{Seed: seed}); len(log.due(r)) > 0 {
				log.confirm(r, KindExit)
				tested = append(tested, seed)
			}
		}
		return tested
	}
	first, second := search(), search()
	if n := len(first); n < cases/32 || n > cases/8 || first[1] != 1 {
		t.Fatalf("due() returns the doubt of the cases %v, want the first two, and about one in 16 of %d", first, cases)
	}
	isEarly := func(seed uint64) bool { return seed < 2 }
	if second = slices.DeleteFunc(second, isEarly); !slices.Equal(first[2:], second) {
		t.Errorf("due() picks the cases %v, and then %v; want the same", first[2:], second)
	}
	for name, r := range map[string]Result{
		"another cause": withDoubt("the index is full", Case{}),
		"another load":  withDoubt("the lease is lost", Case{Size: 1 << 10}),
	} {
		if got := log.due(r); len(got) != 1 {
			t.Errorf("due() with %s = %+v, want its doubt", name, got)
		}
	}
}

func TestClocksMayExcuseADroppedWrite(t *testing.T) {
	op := func(at time.Duration, kind linearizability.Kind, value string) linearizability.Op {
		return linearizability.Op{Client: 1, ServedBy: "a", Kind: kind, Key: "x", Value: value, Call: at, Return: at + 1,
			Outcome: linearizability.OK}
	}
	final := op(9, linearizability.Get, "")
	final.ID, final.Found, final.Seen = 2, true, "old"
	history := []linearizability.Op{op(1, linearizability.Put, "old"), op(3, linearizability.Put, "new"), final}
	history[1].ID = 1

	for _, test := range []struct {
		fault     string
		skew      time.Duration
		isExcused bool
	}{{"kill", 0, false}, {"clock-jump", 0, true}, {"clock-drift", 0, true}, {"kill", time.Second, true}} {
		r := Result{History: history, Faults: []nemesis.FaultRecord{{Kind: test.fault}}}
		r.Case = Case{Clients: 1, Faults: []nemesis.Fault{{Kind: "pause"}, {Kind: test.fault}}}
		r.Case.Skew.Duration = test.skew
		r.observed.AtEnd = checker.Responses{{final}}
		err := r.checkEventual(System{Consistency: Eventual})
		if err != nil || r.fails() == test.isExcused || (len(r.doubts) > 0) != test.isExcused {
			t.Fatalf("checkEventual() with %s and the skew %v = %v, with the problems %+v and %d doubts; "+
				"want a doubt in place of a problem: %t", test.fault, test.skew, err, r.Problems, len(r.doubts), test.isExcused)
		}
		for _, d := range r.doubts {
			second := r.Case
			d.excuse.remove(&second)
			hasClockFault := slices.ContainsFunc(second.Faults, func(f nemesis.Fault) bool { return System{}.changesClock(f.Kind) })
			if hasClockFault || second.Skew.Duration > 0 || second.Faults[0].Kind != "pause" {
				t.Errorf("without its excuse, the case with %s = %s; want all but the faults and the skew of clocks",
					test.fault, oneLine(second))
			}
		}
	}
}

func TestAllMessagesOfExitsAreListed(t *testing.T) {
	var r Result
	for _, said := range []string{"no lease", "no peer", "no space", "no index", "no settings"} {
		r.Ends = append(r.Ends, newEnd(&sim.ExitError{Status: 1, Said: said}))
	}
	counts := exitCounts{}
	counts.add(r)
	if got := counts.lines(); len(got) != len(r.Ends) {
		t.Errorf("lines() = %q, want one for each of %d messages", got, len(r.Ends))
	}
}
