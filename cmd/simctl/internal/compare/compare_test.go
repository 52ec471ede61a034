package compare

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"tribune/scenarios/spec/measure"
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
		"1 2 10 3 4 5 6 7 8 9": "5.5 s 9 s 10 s 3",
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
	const alike = "No evidence of a difference in detection."
	const unfinished = "Not measured to the end, so not compared: detection. Too many runs have only a lower bound."
	for _, tt := range []struct{ base, other, cell, conclusion string }{
		{"1 2 3 4 5 6", "2 4 6 8 10 12", "7 s (worse)", "detection is worse in 6 of 6 seeds: the median is 7 s instead of 3.5 s."},
		{"1 2 3 4 5 6", "1 2 3 4 5 6", "3.5 s", alike},
		{"1 1 1 1 1", "9 9 9 9 9", "9 s", "Too few seeds to compare detection: it takes 6 with a value in both variants, after the same faults."},
		{"9 9 9 9 9 9", "8.9 8.9 8.9 8.9 8.9 1", "8.9 s", "No evidence of a difference of more than 5 % in detection."},
		{"9 9 9 9 9 9", "9.1 9.1 9.1 9.1 9.1 20", "9.1 s", "No evidence of a difference of more than 5 % in detection."},
		{"9 9 9 9 9 9", "8.9 8 8 8 8 8", "8 s (better)", "detection is better in 6 of 6 seeds: the median is 8 s instead of 9 s."},
		{"9 9 9 9 9 9 9 9 9 9", "1 2 3 4 5 6 7 8 8 10", "5.5 s (better)", "detection is better in 9 of 10 seeds: the median is 5.5 s instead of 9 s."},
		{"0 0 0 0 0 0 0 0 0 0 0 0 0", "0 0 0 0 0 0 0 1 1 1 1 1 1", "0 s (worse)", "detection is worse in 6 of 13 seeds: both medians are 0 s."},
		{"5 5 5 5 5 5", "9+ 9+ 9+ 9+ 9+ 9+", "≥ 9 s (worse)", "detection is worse in 6 of 6 seeds: the median is at least 9 s instead of 5 s."},
		{"5 5 5 5 5 5", "2+ 2+ 2+ 2+ 2+ 2+", "≥ 2 s", unfinished},
		{"5+ 5+ 5+ 5+ 5+ 5+", "5+ 5+ 5+ 5+ 5+ 5+", "≥ 5 s", unfinished},
		{"1 2 3 4 5 6 7+", "1 2 3 4 5 6 7+", "4 s", alike},
		{"5 5 5 5 5 5 5", "1 1 1 - 1 1 1", "1 s (better)", "detection is better in 6 of 6 seeds: the median is 1 s instead of 5 s."},
		{"5 5", "- -", "not measured", "detection was not measured with b."},
		{"- -", "5 5", "5 s", "detection was not measured with a."},
	} {
		c, _ := New([]Column{column("a", tt.base), column("b", tt.other)})
		first := c.lines()[0]
		wantMarked := strings.HasPrefix(tt.conclusion, "detection")
		if got := first.cells[2]; got != tt.cell || first.differs != wantMarked {
			t.Errorf("comparison of %s with the base %s has the line %+v, want the cell %q and differs %t",
				tt.other, tt.base, first, tt.cell, wantMarked)
		}
		concluded := c.conclude(1)
		if got := slices.Concat(concluded.Differences, concluded.Rest); !slices.Equal(got, []string{tt.conclusion}) {
			t.Errorf("comparison of %s with the base %s concludes %q, want %q", tt.other, tt.base, got, tt.conclusion)
		}
	}
}

// steady returns minSeeds runs that all have the values.
func steady(name string, values ...measure.Value) Column {
	c := Column{Name: name}
	for seed := range uint64(minSeeds) {
		c.Runs = append(c.Runs, Run{Seed: seed, Values: values})
	}
	return c
}

func TestConclusionOnZones(t *testing.T) {
	dnsDead := func(amounts [4]float64) Column {
		var values []measure.Value
		for i, zone := range []string{"", "east", "north", "west"} {
			values = append(values, measure.Value{Name: measure.DNSDead, Zone: zone, Amount: amounts[i]})
		}
		return steady("", values...)
	}
	const figures = " in 6 of 6 seeds: the median is 9 s instead of 5 s"
	for amounts, want := range map[[4]float64]string{
		{9, 9, 9, 5}: "dns_dead is worse" + figures + ".",
		{9, 9, 1, 1}: "dns_dead is worse" + figures + "; but it is better in north and west.",
		{5, 5, 9, 9}: "dns_dead in north is worse" + figures + "; it is also worse in west.",
	} {
		c, _ := New([]Column{dnsDead([4]float64{5, 5, 5, 5}), dnsDead(amounts)})
		if got := c.conclude(1); !slices.Equal(got.Differences, []string{want}) || len(got.Rest) > 0 {
			t.Errorf("conclude() for %v = %+v, want only %q", amounts, got, want)
		}
	}
}

func TestTextFitsTheWidth(t *testing.T) {
	const width = 100
	for variants, wantTables := range map[int]int{2: 1, 4: 1, 7: 2} {
		var columns []Column
		for i := range variants {
			var values []measure.Value
			for _, d := range measure.Table() {
				values = append(values, measure.Value{Name: d.Name, Amount: 0.00123 * float64(variants-i), AtLeast: i == 0})
			}
			columns = append(columns, steady(fmt.Sprint("verify_member_failures=false probe_interval=", i), values...))
		}
		c, _ := New(columns)
		text := c.Text([]string{"NOTE " + strings.Repeat("long ", 50)}, width)
		if !strings.HasPrefix(text, "With ") || widthOf(text) > width || strings.Count(text, "\nmedian ") != wantTables {
			t.Errorf("Text() of %d variants = \n%s\nwant the conclusion first, and %d tables within %d columns",
				variants, text, wantTables, width)
		}
		if last := number(variants - 1); strings.Count(text, last) != 2 {
			t.Errorf("Text() of %d variants = \n%s\nwant %s in the key and in one table", variants, text, last)
		}
	}
}

func TestMedianOfAnEvenCount(t *testing.T) {
	var runs []Run
	for _, amount := range []float64{5.83, 0.002, 4.58, 0.006, 0.125, 5.19} {
		runs = append(runs, Run{Values: detection(amount, false)})
	}
	if got, want := sampleOf(runs, measure.Detection, "").median().String(), "2.35 s"; got != want {
		t.Errorf("median() of %v = %s, want %s", runs, got, want)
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
		if got, want := s.median(), truth.median(); got.Amount > want.Amount || !got.AtLeast && got.Amount != want.Amount {
			t.Errorf("median() = %v, want it to allow %v", got, want)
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
					runs = append(runs, Run{Seed: seed, Values: detection(min(amount, end), amount > end)})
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
		"summary.csv":   ",a,6,0,2,2,2,1,2,2,2,2,2,,,\ndetection,,seconds,<script>,6,1,5.5,8,8,6,3,+Inf,,,,6,0,0.031",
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

func TestPageLeadsWithTheConclusion(t *testing.T) {
	traffic := measure.Value{Name: measure.Traffic, Amount: 1}
	c, _ := New([]Column{
		steady("a", append(detection(2, false), traffic)...),
		steady("b", append(detection(3, false), traffic)...),
	})
	dir := t.TempDir()
	if err := c.Write(dir, "", []string{"NOTE b: use_cache", "timing raft multiplier 1"}); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(dir, "index.html"))
	if err != nil {
		t.Fatal(err)
	}
	rest := string(page)
	for _, want := range []string{
		"detection is worse", "No evidence of a difference in traffic", "use_cache", "<b>timing</b> raft multiplier 1",
		`<tr class="marked"><td>detection`, "<tr><td>traffic",
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("index.html lacks %q, or has it too early:\n%s", want, page)
		}
	}
}

func TestOnlyRunsWithTheSameFaultsArePaired(t *testing.T) {
	for _, tt := range []struct {
		missed [2]int // by variant: the number of first seeds without the partition
		want   string
	}{
		{[2]int{0, 8}, "8 of 8 seeds cannot be compared, since different faults struck. " +
			"Planned faults did not strike with b: partition in 8 seeds. Too few seeds"},
		{[2]int{0, 2}, "2 of 8 seeds cannot be compared, since different faults struck. " +
			"Planned faults did not strike with b: partition in 2 seeds. detection is better in 6 of 6 seeds: the median is 5.5 s"},
		{[2]int{1, 1}, "Planned faults did not strike with a: partition in 1 seed. " +
			"Planned faults did not strike with b: partition in 1 seed. detection is better in 8 of 8 seeds: the median is 4.5 s"},
	} {
		columns := []Column{column("a", "9 9 9 9 9 9 9 9"), column("b", "1 2 3 4 5 6 7 8")}
		for i, seeds := range tt.missed {
			for seed := range seeds {
				columns[i].Runs[seed].MissedFaults = map[string]int{"partition": 1}
			}
		}
		c, _ := New(columns)
		got := strings.Join(strings.Fields(c.Text(nil, 100)), " ")
		if want := "With b instead of a: " + tt.want; !strings.HasPrefix(got, want) {
			t.Errorf("Text() with %v missed faults = %q, want the prefix %q", tt.missed, got, want)
		}
	}
}

func TestLatenciesEndAtTheTimeout(t *testing.T) {
	values := []measure.Value{{Name: measure.WriteLatency, Amount: 5, AtLeast: true}, {Name: measure.Detection, Amount: 5, AtLeast: true}}
	c, _ := New([]Column{steady("a", values...), steady("b", values...)})
	want := []string{
		"Not measured to the end, so not compared: detection. Too many runs have only a lower bound.",
		"Not compared, since too many requests failed or were not sent: write_latency. " +
			"A latency ends at workload.timeout, however long the run is.",
	}
	if got := c.conclude(1).Rest; !slices.Equal(got, want) {
		t.Errorf("conclude() = %q, want %q", got, want)
	}
}
