package evaluate_test

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"tribune/evaluate"
	"tribune/evaluate/paper"
	"tribune/sim/launch"
)

func TestMain(m *testing.M) {
	launch.ChildMain(evaluate.Children())
	launch.Ensure("tribune/evaluate", true)
	os.Exit(m.Run())
}

func TestSameSeedSameNumbers(t *testing.T) {
	study := evaluate.Studies()[0]
	cases := study.Cases
	study.Cases = func(quick bool) []evaluate.Case { return cases(quick)[len(cases(quick))-3:] }
	var found [2]evaluate.Results
	study.Report = func(r *evaluate.Results) paper.Section { return paper.Section{} }
	for i := range found {
		study.Report = func(r *evaluate.Results) paper.Section {
			found[i] = *r
			return paper.Section{}
		}
		if _, err := evaluate.Run(t.Context(), []evaluate.Study{study},
			evaluate.Options{Quick: true, Seeds: []uint64{7}}); err != nil {
			t.Fatal(err)
		}
	}
	if !reflect.DeepEqual(found[0], found[1]) {
		t.Errorf("second Run() with seed 7 = %v, want %v as in the first", found[1], found[0])
	}
}

func TestNames(t *testing.T) {
	all := len(evaluate.Studies())
	for _, c := range []struct {
		names string
		want  int // studies; -1: an error
	}{{"", all}, {"all", all}, {"election ALL", all}, {"Election", 1}, {"election election", 1}, {"election detection", 2},
		{"electoin", -1}, {"all x", -1}} {
		found, err := evaluate.Named(strings.Fields(c.names))
		if c.want < 0 != (err != nil) || err == nil && len(found) != c.want {
			t.Errorf("Named(%q) = %d studies, %v; want %d (negative: an error)", c.names, len(found), err, c.want)
		}
	}
}
