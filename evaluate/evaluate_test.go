package evaluate_test

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"tribune/evaluate"
	"tribune/evaluate/paper"
	"tribune/internal/testenv"
	"tribune/sim/launch"
)

func TestMain(m *testing.M) {
	launch.ChildMain(evaluate.Children())
	if testenv.IsLong() { // the other tests start no run
		launch.Ensure("tribune/evaluate", true)
	}
	os.Exit(m.Run())
}

func TestLongSameSeedSameNumbers(t *testing.T) {
	testenv.Long(t)
	study := evaluate.Studies()[0]
	cases := study.Cases
	study.Cases = func(quick bool) []evaluate.Case { return cases(quick)[len(cases(quick))-3:] }
	var results [2]evaluate.Results
	study.Report = func(r *evaluate.Results) paper.Section { return paper.Section{} }
	for i := range results {
		study.Report = func(r *evaluate.Results) paper.Section {
			results[i] = *r
			return paper.Section{}
		}
		if _, err := evaluate.Run(t.Context(), []evaluate.Study{study},
			evaluate.Options{Quick: true, Seeds: []uint64{7}}); err != nil {
			t.Fatal(err)
		}
	}
	if !reflect.DeepEqual(results[0], results[1]) {
		t.Errorf("second Run() with seed 7 = %v, want %v as in the first", results[1], results[0])
	}
}

func TestNamed(t *testing.T) {
	all := len(evaluate.Studies())
	for _, c := range []struct {
		names string
		want  int // studies; -1: an error
	}{{"", all}, {"all", all}, {"election ALL", all}, {"Election", 1}, {"election election", 1}, {"election detection", 2},
		{"electoin", -1}, {"all x", -1}} {
		studies, err := evaluate.Named(strings.Fields(c.names))
		if c.want < 0 != (err != nil) || err == nil && len(studies) != c.want {
			t.Errorf("Named(%q) = %d studies, %v; want %d (negative: an error)", c.names, len(studies), err, c.want)
		}
	}
}
