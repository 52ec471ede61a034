package harness

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/linearizability"
	"tribune/sim/exercise"
	"tribune/sim/explore"
	"tribune/sim/nemesis"
)

func withBursts(cases []Case) []Case {
	return slices.DeleteFunc(cases, func(c Case) bool { return !c.hasBursts() })
}

func TestWhichSearchesHaveBursts(t *testing.T) {
	oneSecond := [2]time.Duration{time.Second, time.Second}
	for _, test := range []struct {
		name   string
		change func(*System)
		bounds Bounds
		want   int
	}{
		{"the defaults", func(*System) {}, Bounds{}, 100},
		{"a cluster", threeNodes, Bounds{}, 100},
		{"no faults", func(s *System) { s.Faults.Kinds = []string{} }, Bounds{}, 90},
		{"no triggers", func(s *System) { s.Faults.Triggers = []nemesis.Trigger{} }, Bounds{}, 95},
		{"Every", func(s *System) { s.Every = time.Second }, Bounds{}, 0},
		{"Duration", func(s *System) { s.Duration = time.Minute }, Bounds{}, 0},
		{"Check", func(s *System) { s.Check = func([]linearizability.Op) string { return "" } }, Bounds{}, 0},
		{"Anomalies", func(s *System) { s.Anomalies = LostWrites }, Bounds{}, 0},
		{"Bounds.Every", func(*System) {}, Bounds{Every: oneSecond}, 0},
		{"Bounds.Duration", func(*System) {}, Bounds{Duration: oneSecond}, 0},
		{"Bounds.Faults", func(*System) {}, Bounds{Faults: [2]int{1, 2}}, 0},
	} {
		if got := len(withBursts(supplements(t, test.bounds, test.change))); got != test.want {
			t.Errorf("with %s, a default search has %d cases with bursts, want %d", test.name, got, test.want)
		}
	}
}

func TestBurstsKeepToTheFaultsOfTheSystem(t *testing.T) {
	for _, test := range []struct {
		mix            nemesis.Mix
		wantOperations []string
	}{
		{nemesis.Mix{Kinds: []string{"kill", "disk-error"}}, []string{"any"}},
		{nemesis.Mix{Kinds: []string{"power", "disk-error"}, DiskOperations: []string{"sync"}}, []string{"sync"}},
		{nemesis.Mix{Kinds: []string{"disk-error"}, DiskOperations: nemesis.DiskOperations()}, []string{"any"}},
	} {
		var operations []string
		for _, c := range withBursts(supplements(t, Bounds{}, func(s *System) { s.Faults = test.mix })) {
			for _, f := range c.Faults {
				if !slices.Contains(test.mix.Kinds, f.Kind) || f.At.Duration < 5*time.Second {
					t.Fatalf("with %q, a case with bursts is %s; want only those kinds, after the first start", test.mix.Kinds, oneLine(c))
				}
				if f.Kind == nemesis.DiskError {
					operations = append(operations, f.Operation)
				}
			}
		}
		if got := slices.Compact(operations); !slices.Equal(got, test.wantOperations) {
			t.Errorf("with DiskOperations %q, bursts fail %q, want %q", test.mix.DiskOperations, got, test.wantOperations)
		}
	}
}

func TestUndecidedBurstsAreCounted(t *testing.T) {
	r := Result{verdict: linearizability.Result{Verdict: linearizability.Undecided}}
	if r.isTooDense() {
		t.Error("isTooDense() without bursts = true, want false")
	}
	r.Case.Bursts = 1
	r.checkWeakening(Allow{})
	if warnings := r.Exercised.Texts(exercise.Warning); len(warnings) != 1 {
		t.Errorf("checkWeakening() of an undecided run with bursts warns of %q, want one warning", warnings)
	}

	var log strings.Builder
	p := newProgress("s", System{}, Search{Logf: logTo(&log)})
	p.countCase(explore.Run[Case]{Case: r.Case, Supplement: true})
	p.countCase(explore.Run[Case]{Case: r.Case, Supplement: true, Outcome: explore.Outcome{Features: r.features()}})
	p.logReach()
	if want := "bursts: 2 further cases, 1 undecided"; !strings.Contains(log.String(), want) {
		t.Errorf("logReach() logged %q, want %q", &log, want)
	}
}

func logTo(b *strings.Builder) func(string, ...any) {
	return func(format string, args ...any) { fmt.Fprintf(b, format+"\n", args...) }
}
