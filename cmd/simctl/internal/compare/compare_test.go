package compare

import (
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"tribune/scenarios/measure"
	"tribune/sim/casefile"
)

func detection(amount float64, atLeast bool) []measure.Value {
	return []measure.Value{{Name: measure.Detection, Amount: amount, AtLeast: atLeast}}
}

// column returns runs from seed 1 on, one for each word: "3" is 3 s, "3+" at least 3 s, and "-" no value.
func column(name, words string) Column {
	c := Column{Name: name}
	for i, word := range strings.Fields(words) {
		run := Run{Seed: uint64(i + 1)}
		number, atLeast := strings.CutSuffix(word, "+")
		if amount, err := strconv.ParseFloat(number, 64); err == nil {
			run.Values = detection(amount, atLeast)
		}
		c.Runs = append(c.Runs, run)
	}
	return c
}

func TestDistributions(t *testing.T) {
	for runs, want := range map[string]string{
		"1 2 10 3 4 5 6 7 8 9": "5 s 9 s 10 s 3",
		"2 2 2":                "2 s 2 s 2 s 1",
		"1 2 9+":               "2 s ≥ 9 s ≥ 9 s 3 (≥ in 1)",
		"1+ 2 9":               "≥ 2 s ≥ 9 s ≥ 9 s 3 (≥ in 1)",
		"- 4 -":                "4 s 4 s 4 s 2 (1 of 3 runs)",
		"- -":                  "",
	} {
		_, line, _ := strings.Cut(Distributions(column("a", runs)), "\ndetection")
		if got := strings.Join(strings.Fields(line), " "); got != want {
			t.Errorf("Distributions(%s) has the row %q, want %q", runs, got, want)
		}
	}
}

func TestComparison(t *testing.T) {
	for _, tt := range []struct{ base, other, median, verdict string }{
		{"1 2 3 4 5 6", "2 4 6 8 10 12", "6 s [2, 12]", "+100.0 % (p=0.031 n=6)"},
		{"1 2 3 4 5 6", "1 2 3 4 5 6", "3 s [1, 6]", "~ (p=1.000 n=6)"},
		{"1 1 1 1 1", "9 9 9 9 9", "9 s", "~ (p=0.062 n=5)"},
		{"9 9 9 9 9 9 9 9 9 9", "1 2 3 4 5 6 7 8 8 10", "5 s [2, 8]", "-44.4 % (p=0.021 n=10)"},
		{"0 0 0 0 0 0", "1 1 1 1 1 1", "1 s [1, 1]", "higher (p=0.031 n=6)"},
		{"5 5 5 5 5 5", "9+ 9+ 9+ 9+ 9+ 9+", "≥ 9 s [9 s, ∞] (≥ in 6)", "higher (p=0.031 n=6)"},
		{"5 5 5 5 5 5", "2+ 2+ 2+ 2+ 2+ 2+", "≥ 2 s [2 s, ∞] (≥ in 6)", "~ (p=1.000 n=6)"},
		{"5 5 5 5 5 5 5", "1 1 1 - 1 1 1", "1 s [1, 1] (6 of 7 runs)", "lower (p=0.031 n=6)"},
		{"5 5", "- -", "not measured", ""},
	} {
		c, _ := New([]Column{column("a", tt.base), column("b", tt.other)})
		if got, want := c.cells()[1][2:], []string{tt.median, tt.verdict}; !slices.Equal(got, want) {
			t.Errorf("comparison of %s with the base %s = %q, want %q", tt.other, tt.base, got, want)
		}
	}
}

// TestLowerBoundsClaimNothingFalse hides some values behind lower bounds, and compares with the complete sample.
func TestLowerBoundsClaimNothingFalse(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var complete, hidden []Run
		for _, amount := range rapid.SliceOfN(rapid.IntRange(0, 9), 1, 20).Draw(t, "amounts") {
			end := rapid.IntRange(0, 20).Draw(t, "end")
			complete = append(complete, Run{Values: detection(float64(amount), false)})
			hidden = append(hidden, Run{Values: detection(float64(min(amount, end)), amount > end)})
		}
		truth, s := sampleOf(complete, measure.Detection, ""), sampleOf(hidden, measure.Detection, "")
		p := rapid.IntRange(1, 100).Draw(t, "p")
		if got, want := s.percentile(p), truth.percentile(p); got.Amount > want.Amount || got.upper() < want.Amount {
			t.Errorf("percentile(%d) = %v, want it to allow %v", p, got, want)
		}
		low, high, _ := s.interval()
		if wantLow, wantHigh, _ := truth.interval(); low > wantLow || high < wantHigh {
			t.Errorf("interval() = [%v, %v], want it to contain [%v, %v]", low, high, wantLow, wantHigh)
		}
	})
}

// TestEqualVariantsKeepTheLevel draws both variants independently from one distribution, as different seeds do.
func TestEqualVariantsKeepTheLevel(t *testing.T) {
	const trials = 2000
	limit := trials*level + 3*math.Sqrt(trials*level*(1-level)) // three standard deviations of the count
	r := rand.New(rand.NewPCG(1, 1))
	never := math.Inf(1)
	for name, tt := range map[string]struct {
		draw    func() float64
		median  float64
		ends    [2]float64 // by variant: larger amounts become lower bounds
		missing float64    // the share of runs without a value
	}{
		"skewed":         {r.ExpFloat64, math.Ln2, [2]float64{never, never}, 0},
		"counts":         {func() float64 { return float64(r.IntN(3)) }, 1, [2]float64{never, never}, 0},
		"different ends": {r.ExpFloat64, math.Ln2, [2]float64{3, 0.5}, 0},
		"missing values": {r.ExpFloat64, math.Ln2, [2]float64{2, 2}, 0.3},
	} {
		draw := func(seeds uint64, end float64) sample {
			var runs []Run
			for seed := range seeds {
				if r.Float64() >= tt.missing {
					amount := tt.draw()
					runs = append(runs, Run{seed, detection(min(amount, end), amount > end)})
				}
			}
			return sampleOf(runs, measure.Detection, "")
		}
		for _, seeds := range []uint64{6, 10, 30} {
			var different, missed float64
			for range trials {
				base, other := draw(seeds, tt.ends[0]), draw(seeds, tt.ends[1])
				if differenceOf(base, other).significant() {
					different++
				}
				if low, high, ok := other.interval(); ok && (tt.median < low || tt.median > high) {
					missed++
				}
			}
			t.Logf("%s, %d seeds: %.1f %% differ", name, seeds, 100*different/trials)
			if different > limit || missed > limit {
				t.Errorf("%s, %d seeds: of %d comparisons %v differ and %v intervals miss the median, want at most %.0f",
					name, seeds, trials, different, missed, limit)
			}
		}
	}
}

func TestVariants(t *testing.T) {
	for _, tt := range []struct {
		files    string
		settings []string
		want     []string // nil: an error
	}{
		{"/d/a /d/b", nil, []string{"a", "b"}},
		{"d/a e/a", nil, []string{"d/a", "e/a"}},
		{"a b", []string{"x=1"}, []string{"a", "b"}},
		{"a", []string{"x.y=1, 5", "z=2"}, []string{"y=1", "y=5"}},
		{"a", []string{"x.y=1,5", "z.y=2"}, []string{"x.y=1", "x.y=5"}},
		{"a b", []string{"x=1,2"}, []string{"a x=1", "a x=2", "b x=1", "b x=2"}},
		{"a", []string{`x=[1,2],{a: 1, b: 2},"\",",','`}, []string{"x=[1,2]", "x={a: 1, b: 2}", `x="\","`, "x=','"}},
		{"a", []string{"x=1"}, nil},
		{"", []string{"x=1,2"}, nil},
		{"a", slices.Repeat([]string{"x=1,2"}, 100), nil},
	} {
		var settings []casefile.Setting
		for _, s := range tt.settings {
			key, value, _ := strings.Cut(s, "=")
			settings = append(settings, casefile.Setting{Key: key, Value: value})
		}
		variants, err := Variants(strings.Fields(tt.files), settings)
		var got []string
		for _, v := range variants {
			got = append(got, v.Name)
		}
		if !slices.Equal(got, tt.want) || (err != nil) != (tt.want == nil) {
			t.Errorf("Variants(%q, %q) = %q, %v; want %q", tt.files, tt.settings, got, err, tt.want)
		}
	}
}

func TestWrite(t *testing.T) {
	const markup = "<script>"
	c, _ := New([]Column{column("a", "2 2 2 2 2 2"), column(markup, "3 4 5 6 7 8+"), column("c", "-")})
	dir := t.TempDir()
	if err := c.Write(dir, markup, []string{markup}); err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{
		"runs.csv":      "\ndetection,,seconds,<script>,6,8,true\n",
		"summary.csv":   ",a,6,0,2,2,2,1,2,2,2,2,2,,,\ndetection,,seconds,<script>,6,1,5,8,8,6,3,+Inf,,,,6,0,0.031",
		"detection.svg": `lengthAdjust="spacingAndGlyphs">a run with at least this value`,
		"index.html":    "&lt;script&gt;</text>",
	} {
		got, err := os.ReadFile(filepath.Join(dir, file))
		if err != nil || !strings.Contains(string(got), want) {
			t.Errorf("%s = %s, %v; want it to contain %q", file, got, err, want)
		}
		if filepath.Ext(file) != ".csv" && strings.Contains(string(got), markup) {
			t.Errorf("%s contains %s, want it escaped", file, markup)
		}
	}
}
