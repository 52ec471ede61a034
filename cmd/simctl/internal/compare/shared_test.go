package compare

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"tribune/scenarios/spec/measure"
)

func TestSharedLossIsConfirmedOnce(t *testing.T) {
	type amounts = func(seed uint64) (earlier, current float64)
	lost, equal := always(7, 11), always(5, 5)
	byChance := worseIf(func(seed uint64) bool { return seed == 1 })
	for name, c := range map[string]struct {
		cells    []amounts
		accepted []AcceptedLoss
		seeds    []int
		listed   int
		want     string
	}{
		"most":                {[]amounts{equal, lost, lost, lost}, nil, []int{1, 22, 1, 1}, 1, "2 other scenarios seem to share"},
		"half":                {[]amounts{lost, lost, lost, equal, equal, equal}, nil, []int{22, 22, 22, 1, 1, 1}, 3, "in 3."},
		"the first by chance": {[]amounts{byChance, lost, lost, lost}, nil, []int{4, 22, 1, 1}, 1, "2 other scenarios"},
		"the first on purpose": {
			[]amounts{lost, lost, lost, lost}, []AcceptedLoss{{Files: []string{"0"}, Measures: []string{"detection"}}},
			[]int{1, 22, 1, 1}, 1, "2 other scenarios",
		},
	} {
		trials := make([]Trial, len(c.cells))
		run := func(i int, seed uint64) {
			earlier, current := c.cells[i](seed)
			for column, amount := range map[*Column]float64{&trials[i].Earlier: earlier, &trials[i].Current: current} {
				column.Runs = append(column.Runs, Run{Seed: seed, Values: []measure.Value{{Name: measure.Detection, Amount: amount}}})
			}
		}
		for i := range trials {
			trials[i] = Trial{Variant: Variant{Name: strconv.Itoa(i)}, FirstSeeds: []uint64{1}, OnlyLosses: true}
			run(i, 1)
		}
		for first := uint64(2); first < 2*maxFreshSeeds; first += RoundSeeds {
			for i, trial := range ShareLosses(trials, c.accepted) {
				for seed := first; seed < first+RoundSeeds && trial.Open(c.accepted...); seed++ {
					run(i, seed)
				}
			}
		}
		var seeds []int
		for _, trial := range trials {
			seeds = append(seeds, len(trial.Current.Runs))
		}
		r := NewReleases("v1", ShareLosses(trials, c.accepted), c.accepted)
		text := r.Text(nil, 200)
		if !slices.Equal(seeds, c.seeds) || len(r.worse.Entries) != c.listed || !strings.Contains(text, c.want) {
			t.Errorf("%s: the trials got %v seeds, and the result is\n%s\nwant %v, %d listed as worse, and %q",
				name, seeds, text, c.seeds, c.listed, c.want)
		}
	}
}
