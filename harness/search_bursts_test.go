package harness_test

import (
	"testing"
	"time"

	"tribune/harness"
	"tribune/internal/testenv"
)

func TestOperationsOfABurstOverlap(t *testing.T) {
	const burst, clients = 10, 3
	r := runShelf(t, "none", "duration: 8s, sync: 1ms, bursts: 10")
	early := map[time.Duration]int{} // by second: the operations that began in its first fifth
	overlaps := 0
	for i, o := range r.History {
		if o.Call%time.Second < time.Second/5 {
			early[o.Call.Truncate(time.Second)]++
		}
		if i > 0 && o.Call < r.History[i-1].Return {
			overlaps++
		}
	}
	for second := 4 * time.Second; second < 10*time.Second; second += time.Second {
		hasBurst := second >= 5*time.Second && second < 8*time.Second
		if got := early[second] >= burst*clients; got != hasBurst {
			t.Errorf("Run() has %d operations just after %v, want a burst: %t", early[second], second, hasBurst)
		}
	}
	if r.Problem != "" || overlaps < len(r.History)/3 {
		t.Errorf("Run(): problem %q, and %d of %d operations overlap; want no problem, and a third", r.Problem, overlaps, len(r.History))
	}
}

func TestFindingNamesTheShortRead(t *testing.T) {
	r := runShelf(t, "reads once", "duration: 7s, bursts: 25, split: true")
	checkText(t, "Describe()", r.Describe(), "panics", "short read at ", "on a from client", "(*trustingConn).Read (program_shelf_test.go:")
}

func TestLongSearchFindsWhatNeedsBursts(t *testing.T) {
	testenv.Long(t)
	withoutLoads := harness.Bounds{Exclude: []harness.Hazard{harness.OldData, harness.ManyWrites, harness.LargeValues, harness.LongRuns}}
	for flaw, want := range map[string][]string{
		"ignores rename": {"not linearizable", "rename /shelf/", "failed on a at", "(*shelf).write (program_shelf_test.go:"},
		"reads once":     {"panics", "short read at ", "harness.ShortReads", "!bursts: "}, // it shrinks to a case without bursts
	} {
		f, _ := findInShelf(t, flaw, harness.Search{First: 11, Bounds: withoutLoads})
		if f == nil || f.Found.Bursts == 0 {
			t.Fatalf("Find(%s) = %v, want a finding in a case with bursts", flaw, f)
		}
		checkText(t, "Find() of "+flaw, f.String(), want...)
	}
}

func TestLongCorrectProgramsSurviveBursts(t *testing.T) {
	testenv.Long(t)
	for _, flaw := range []string{"none", "starts slowly"} {
		f, log := findInShelf(t, flaw, harness.Search{First: 13, Last: 15})
		if f != nil {
			t.Errorf("Find(%s) = %v, want no finding", flaw, f)
		}
		checkText(t, "the log of Find()", log, "3 cases of 3", "bursts: 3 further cases, 0 undecided", "this search was short")
	}
}
