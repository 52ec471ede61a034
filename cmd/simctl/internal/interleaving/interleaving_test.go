package interleaving

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/sim/detrt"
)

func delays(n uint32) (script []detrt.Decision) {
	for i := range n {
		script = append(script, detrt.Decision{Point: i, Delay: time.Second})
	}
	return script
}

func TestShrinkKeepsWhatTheFailureNeeds(t *testing.T) {
	want := []detrt.Decision{{Point: 17}, {Point: 803, Delay: time.Second}}
	got := Shrink(t.Context(), delays(1000), func(script []detrt.Decision) bool {
		return slices.Contains(script, want[1]) && slices.ContainsFunc(script, func(d detrt.Decision) bool { return d.Point == 17 })
	})
	if !slices.Equal(got, want) {
		t.Errorf("Shrink() = %v, want %v", got, want)
	}
}

func TestShrinkReturnsItsBestResultWhenCanceled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	got := Shrink(ctx, delays(100), func(script []detrt.Decision) bool {
		if len(script) > 0 {
			cancel()
		}
		return len(script) > 0
	})
	if len(got) != 50 {
		t.Errorf("Shrink() leaves %d of 100 decisions after one success, want 50", len(got))
	}
}

func TestChoicesNameTheirLine(t *testing.T) {
	var steps []detrt.Step
	for pc := range uintptr(9) {
		steps = append(steps, detrt.Step{
			Kind: detrt.Draws, Value: int64(detrt.Hashes), PC: pc + 1, Site: detrt.Site{File: "a.go", Line: int(pc + 1)},
		})
	}
	got := Choices(steps, func(v detrt.Variation) bool {
		return v.Source == detrt.Hashes && v.Salt == 3 && (v.From == 0 || v.From <= 4 && 4 <= v.To)
	})
	if want := []string{"the order of a map, at a.go:4"}; !slices.Equal(got, want) {
		t.Errorf("Choices() = %q, want %q", got, want)
	}
}

func TestExcerptShowsTheContestedTurns(t *testing.T) {
	step := func(kind detrt.StepKind, goroutine uint64, line int, object uintptr) detrt.Step {
		site := detrt.Site{File: "a.go", Line: line, Callee: "sync.(*Mutex).Lock"}
		return detrt.Step{Kind: kind, Goroutine: detrt.Goroutine{ID: goroutine}, Site: site, Object: object}
	}
	noise := slices.Repeat([]detrt.Step{step(detrt.Does, 8, 80, 8), step(detrt.Does, 9, 90, 9)}, 50)
	e := Explanation{Test: "TestA", Preemptions: 7, Script: []detrt.Decision{{}}, Turns: Turns(slices.Concat(
		[]detrt.Step{step(detrt.Does, 1, 10, 1), step(detrt.Stops, 1, 11, 1)}, noise,
		[]detrt.Step{step(detrt.Does, 2, 20, 1)}, noise,
		[]detrt.Step{step(detrt.Does, 1, 11, 1)}, noise,
	))}
	for _, want := range []string{
		"TestA fails with 1 of the seed's 7 preemptions:\n  goroutine 1  sync.Mutex.Lock  a.go:10, then is preempted at ",
		"  goroutine 2  sync.Mutex.Lock  a.go:20\n  ...          100 turns\n  goroutine 1  sync.Mutex.Lock  a.go:11\n",
	} {
		if got := e.String(); !strings.Contains(got, want) {
			t.Errorf("the explanation is\n%s\nwant it to contain\n%s", got, want)
		}
	}
}
