package nemesis_test

import (
	"context"
	"testing"
	"time"

	"tribune/sim/nemesis"
)

func TestAnchorKeepsOnlyTriggersThatFailMoreOften(t *testing.T) {
	const fixedTime = ""
	hits := []nemesis.Hit{
		{At: time.Second, Point: "first", Node: "n1", Nth: 1},
		{At: time.Second, Point: "second", Node: "n1", Nth: 2},
	}
	for _, c := range []struct {
		failing map[string]int // by trigger: the number of other seeds that fail
		want    string
	}{
		{map[string]int{fixedTime: 8, "first": 2, "second": 8}, fixedTime},
		{map[string]int{fixedTime: 3, "first": 3, "second": 2}, fixedTime},
		{map[string]int{fixedTime: 0, "first": 0, "second": 0}, fixedTime},
		{map[string]int{fixedTime: 0, "first": 1, "second": 0}, "first"},
		{map[string]int{fixedTime: 3, "first": 2, "second": 7}, "second"},
	} {
		anchoring := nemesis.Anchoring{
			Passages: func(context.Context, []nemesis.Fault) ([]nemesis.Hit, bool) { return hits, true },
			Fails:    func(context.Context, []nemesis.Fault) (bool, error) { return true, nil },
			FailsWithOtherSeed: func(_ context.Context, faults []nemesis.Fault, nth int) (bool, error) {
				return nth <= c.failing[faults[0].On], nil
			},
		}
		got, err := anchoring.Anchor(t.Context(), []nemesis.Fault{timed("kill", "n1", 2*time.Second, time.Second)})
		if err != nil || got[0].On != c.want {
			t.Errorf("Anchor() with the failing seeds %v = trigger %q, %v; want %q", c.failing, got[0].On, err, c.want)
		}
	}
}
