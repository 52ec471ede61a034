package evaluate

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"tribune/internal/testenv"
)

// randomResults returns results of a quick study that have nothing to do with what it would measure.
func randomResults(s Study, seed uint64) *Results {
	const length = 500 // the last cycle that a claim looks up
	random := rand.New(rand.NewPCG(seed, 1))
	results := &Results{Quick: true, cases: map[string][]Series{}}
	for _, c := range s.Cases(true) {
		series := Series{}
		for i := range length {
			series["cycle"] = append(series["cycle"], float64(i+1))
		}
		for _, name := range strings.Fields("median p90 average settled 50 99 99.99 reached packets bytes time curve " +
			"false healthy all incidents times terms serf tribune join cut heal picked") {
			series[name] = slices.Repeat([]float64{1 + 100*random.Float64()}, length)
		}
		results.cases[c.Name] = []Series{series}
	}
	return results
}

// TestLongFindingsAreComputed reports on two unrelated sets of results. A sentence that is in both reports says the same
// whatever was measured.
func TestLongFindingsAreComputed(t *testing.T) {
	testenv.Long(t)
	for _, s := range Studies() {
		first := strings.Join(s.Report(randomResults(s, 1)).Findings, " ")
		second := strings.Join(s.Report(randomResults(s, 2)).Findings, " ")
		for sentence := range strings.SplitAfterSeq(first, ". ") {
			if strings.Contains(second, strings.TrimSpace(sentence)) {
				t.Errorf("%s: Report() finds %q for any results, want it computed, or under Method or Limits", s.Name, sentence)
			}
		}
	}
}

func TestDescribeSeeds(t *testing.T) {
	for want, cases := range map[string]map[string][]Series{
		"Each case ran with 1 seed.":       {"a": {{}}, "b": {{}}},
		"Each case ran with 2 to 3 seeds.": {"a": {{}, {}, {}}, "b": {{}, {}}},
	} {
		if got := (&Results{cases: cases}).describeSeeds(); got != want {
			t.Errorf("describeSeeds() = %q, want %q", got, want)
		}
	}
}
