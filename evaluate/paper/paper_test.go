package paper_test

import (
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gonum.org/v1/gonum/stat/distuv"

	"tribune/evaluate/paper"
)

// TestIntervalCoversTheMean checks the interval's coverage on many random samples with a known mean.
func TestIntervalCoversTheMean(t *testing.T) {
	const trials, mean = 4000, 5
	for _, c := range []struct {
		name      string
		draw      func(r *rand.Rand) float64
		tolerance float64 // the standard error of a coverage is 0.0035
	}{
		{"normal", func(r *rand.Rand) float64 { return mean + r.NormFloat64() }, .015},
		// Like a duration: a gamma distribution of shape 4, for which Student's t is only an approximation.
		{"skewed", func(r *rand.Rand) float64 { return distuv.Gamma{Alpha: 4, Beta: 4. / mean, Src: r}.Rand() }, .03},
	} {
		for _, seeds := range []int{2, 3, 5, 10} {
			r := rand.New(rand.NewPCG(1, uint64(seeds)))
			covered := 0
			for range trials {
				values := make([]float64, seeds)
				for i := range values {
					values[i] = c.draw(r)
				}
				if low, high := paper.Interval(values); low <= mean && mean <= high {
					covered++
				}
			}
			coverage := float64(covered) / trials
			t.Logf("%d %s values: %.3f", seeds, c.name, coverage)
			if math.Abs(coverage-.95) > c.tolerance {
				t.Errorf("Interval() of %d %s values covers the mean in %.3f of the trials, want 0.95 within %v",
					seeds, c.name, coverage, c.tolerance)
			}
		}
	}
}

func TestMeasured(t *testing.T) {
	for want, values := range map[string][]float64{
		"never":                 nil,
		"1.000":                 {1},
		"0.100":                 {.1, .1, .1},
		"2.000 [-0.484, 4.484]": {1, 2, 3}, // t is 4.303 for two degrees of freedom
	} {
		if got := (paper.Claim{Values: values}).Measured(); got != want {
			t.Errorf("Measured() of %v = %q, want %q", values, got, want)
		}
	}
}

func TestLogarithmicAxisClipsBounds(t *testing.T) {
	values, others := []float64{3, 4}, []float64{0, 1}
	low, high := []float64{-1, 0}, []float64{7, 8}
	for _, f := range []paper.Figure{
		{Name: "band", LogY: true, Lines: []paper.Line{{X: others, Y: values, Low: low, High: high}}},
		{Name: "bars", LogX: true, Rows: []string{"a", "b"}, Lines: []paper.Line{{X: values, Y: others, Low: low, High: high}}},
	} {
		image, err := f.SVG()
		if err != nil {
			t.Fatalf("SVG() of %s: %v", f.Name, err)
		}
		if text := string(image); !strings.Contains(text, ">1<") || strings.Contains(text, "NaN") {
			t.Errorf("SVG() of %s =\n%s\nwant a tick at 1, and no NaN", f.Name, image)
		}
		if low[0] != -1 {
			t.Errorf("SVG() of %s changed Low to %v, want it unchanged", f.Name, low)
		}
	}
}

func TestVerdicts(t *testing.T) {
	for _, c := range []struct {
		claim paper.Claim
		want  paper.Verdict
	}{
		{paper.Claim{Values: []float64{1, 2}, Low: 1, High: 2}, paper.Holds},
		{paper.Claim{Values: []float64{1, 2}, Low: 0, High: 1}, paper.Differs},
		{paper.Claim{Values: []float64{1, 2}, Low: 0, High: 1, Explanation: "it is slow"}, paper.Differs},
		{paper.Claim{Values: []float64{1, 2}, Low: 0, High: 1, Explanation: "it is slow", Shown: true}, paper.Explained},
		{paper.Claim{Values: []float64{math.NaN()}, Low: 0, High: 1}, paper.Differs},
	} {
		if got := c.claim.Verdict(); got != c.want {
			t.Errorf("Verdict() of %+v = %s, want %s", c.claim, got, c.want)
		}
	}
}

// TestReport checks that Write writes the page, and a file for each figure and table.
func TestReport(t *testing.T) {
	r := paper.Report{
		Title: "Fast & slow", Abstract: "<p>Which is <b>faster</b>?</p>", Command: "compare a b",
		Sections: []paper.Section{{
			Name: "speed", Title: "Speed", Method: []string{"Both run, a < b."},
			Figures: []paper.Figure{
				{Name: "lines", Title: "Over time", Lines: []paper.Line{{Name: "a", X: []float64{1, 2}, Y: []float64{3, 4}}}},
				{
					Name: "ratios", Title: "Ratios", Rows: []string{"read", "write"}, LogX: true,
					Lines: []paper.Line{{
						Name: "b to a", X: []float64{.5, 3}, Y: []float64{0, 1}, Low: []float64{.4, 2}, High: []float64{.6, 5},
					}},
				},
			},
			Tables: []paper.Table{{
				Name: "times", Title: "Times", Head: []string{"name", "s"}, Rows: [][]string{{"a", "1,5"}},
				Note: "Lower is better.",
			}},
		}},
	}
	dir := t.TempDir()
	if err := r.Write(dir); err != nil {
		t.Fatal(err)
	}
	for name, fragments := range map[string][]string{
		"index.html": {"Fast &amp; slow", "<b>faster</b>", "a &lt; b", "Lower is better.", `id="speed"`, "compare a b"},
		"lines.svg":  {"</svg>", "Liberation Sans,Arial,"},
		"ratios.svg": {">write<", ">0.5<", ">5<"},
		"times.csv":  {"name,s\na,\"1,5\"\n"},
	} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Error(err)
		}
		for _, want := range fragments {
			if !strings.Contains(string(text), want) {
				t.Errorf("Write() wrote %s =\n%s\nwant it to contain %q", name, text, want)
			}
		}
	}
}

func TestKindsAreCountedSeparately(t *testing.T) {
	claim := func(k paper.Kind, value float64) paper.Claim {
		return paper.Claim{Text: "speed", Kind: k, Values: []float64{value}, High: 1}
	}
	r := paper.Report{Sections: []paper.Section{
		{Name: "a", Claims: []paper.Claim{claim(paper.Goal, 1), claim(paper.Publication, 2)}},
		{Name: "b", Claims: []paper.Claim{claim(paper.Goal, 1)}},
	}}
	var out strings.Builder
	if err := r.PrintClaims(&out); err != nil {
		t.Fatal(err)
	}
	want := "Published results:  0 of 1 hold, 0 explained\nGoals of Tribune:   2 of 2 hold, 0 explained\n"
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("PrintClaims wrote\n%s\nwant it to end with\n%s", &out, want)
	}
	dir := t.TempDir()
	if err := r.Write(dir); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(dir, "index.html"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Published results<td>0<td>0<td>1", "Goals of Tribune<td>2<td>0<td>0", "<th>goal"} {
		if !strings.Contains(string(page), want) {
			t.Errorf("Write() wrote index.html =\n%s\nwant it to contain %q", page, want)
		}
	}
}
