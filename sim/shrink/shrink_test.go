package shrink_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"tribune/sim/shrink"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// options returns options that reduce a list of numbers by removing and decreasing elements.
func options(fails func([]int) bool) shrink.Options[[]int] {
	return shrink.Options[[]int]{
		Candidates: func(list []int) []shrink.Candidate[[]int] {
			var all []shrink.Candidate[[]int]
			for _, rest := range shrink.Without(list) {
				all = append(all, shrink.Candidate[[]int]{Case: rest, What: "fewer"})
			}
			for i, v := range list {
				for _, less := range []int{0, v / 2, v - 1} {
					if less < v {
						smaller := slices.Clone(list)
						smaller[i] = less
						all = append(all, shrink.Candidate[[]int]{Case: smaller, What: "less"})
					}
				}
			}
			return all
		},
		Fails: func(_ context.Context, list []int) (bool, error) { return fails(list), nil },
		Key:   func(list []int) string { return fmt.Sprint(list) },
	}
}

func smallest(t interface{ Fatal(...any) }, start []int, o shrink.Options[[]int]) []int {
	got, err := shrink.Smallest(context.Background(), start, o)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

func TestResultHasOnlyRelevantElements(t *testing.T) {
	start := make([]int, 100)
	for i := range start {
		start[i] = i
	}
	tries := 0
	o := options(func(list []int) bool {
		tries++
		first := slices.IndexFunc(list, func(v int) bool { return v >= 13 })
		return first >= 0 && slices.IndexFunc(list[first+1:], func(v int) bool { return v >= 57 }) >= 0
	})
	if got := smallest(t, start, o); !slices.Equal(got, []int{13, 57}) {
		t.Errorf("Smallest() = %v, want [13 57]", got)
	}
	if tries > 200 {
		t.Errorf("Smallest() tried %d cases for 100 elements, want at most 200", tries)
	}
}

func TestResultIsMinimal(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		start := rapid.SliceOfN(rapid.IntRange(0, 30), 1, 12).Draw(t, "start")
		divisor := rapid.IntRange(0, 4).Draw(t, "divisor") // if not 0, lengths divisible by divisor+1 pass
		minSum := rapid.IntRange(1, 40).Draw(t, "sum")
		fails := func(list []int) bool { // deliberately not monotone: a list may pass although a shorter one fails
			sum := 0
			for _, v := range list {
				sum += v
			}
			return sum >= minSum && (divisor == 0 || len(list)%(divisor+1) != 0)
		}
		if !fails(start) {
			t.Skip("the initial case does not fail")
		}
		o := options(fails)
		got := smallest(t, start, o)
		if !fails(got) {
			t.Fatalf("Smallest() = %v, want a case that fails", got)
		}
		for _, c := range o.Candidates(got) {
			if fails(c.Case) {
				t.Errorf("Smallest() = %v, want a minimal case; its reduction %v also fails", got, c.Case)
			}
		}
		o.Parallel = 5
		if parallel := smallest(t, start, o); !slices.Equal(parallel, got) {
			t.Errorf("Smallest() in parallel = %v, want the sequential result %v", parallel, got)
		}
	})
}

func TestNoCaseRunsTwice(t *testing.T) {
	seen := map[string]bool{}
	o := options(func(list []int) bool {
		key := fmt.Sprint(list)
		if seen[key] {
			t.Errorf("Smallest() called Fails(%s) twice, want once", key)
		}
		seen[key] = true
		return slices.Contains(list, 7)
	})
	smallest(t, []int{9, 7, 7, 3, 7, 1, 1, 1}, o)
}

func TestErrorReturnsBestSoFar(t *testing.T) {
	o := options(nil)
	wantErr := errors.New("no process could be started")
	tries := 0
	o.Fails = func(_ context.Context, list []int) (bool, error) {
		if tries++; tries == 4 {
			return false, wantErr
		}
		return len(list) >= 2, nil
	}
	got, err := shrink.Smallest(t.Context(), []int{1, 2, 3, 4, 5, 6, 7, 8}, o)
	if !errors.Is(err, wantErr) || len(got) >= 8 {
		t.Errorf("Smallest() = %v, %v; want fewer than 8 items and %v", got, err, wantErr)
	}
}

func TestContextEndReturnsBestSoFar(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	o := options(func(list []int) bool { return len(list) >= 2 })
	o.Tried = func(_ shrink.Candidate[[]int], fails bool) {
		if fails {
			cancel()
		}
	}
	got, err := shrink.Smallest(ctx, []int{1, 2, 3, 4, 5, 6, 7, 8}, o)
	if err != nil || len(got) != 4 {
		t.Errorf("Smallest() = %v, %v; want 4 items and no error", got, err)
	}
}
