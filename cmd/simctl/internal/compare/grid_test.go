package compare

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tribune/scenarios/plan/failures"
	"tribune/scenarios/spec/measure"
	"tribune/sim/casefile"
)

func outage(amount float64) []measure.Value {
	return []measure.Value{{Name: measure.WriteOutage, Amount: amount}}
}

func limitOf(t *testing.T, key, value string) []measure.Limit {
	t.Helper()
	limit, err := measure.ParseLimit(key, value)
	if err != nil {
		t.Fatal(err)
	}
	return []measure.Limit{limit}
}

// failureCell returns a cell with a run for each pause in the rest of the site. The failed part always waits for 70 s.
func failureCell(row, column string, limits []measure.Limit, pauses ...float64) Cell {
	c := Cell{Limits: limits}
	c.Variant = Variant{Name: row + " " + column, Row: row, Column: column}
	for i, pause := range pauses {
		parts := Parts{Split: &measure.Split{Hit: outage(70), Rest: outage(pause)}, Limits: limits}
		replay := fmt.Sprintf("simctl run -seed %d %s", i+1, c.Name)
		c.Current.Runs = append(c.Current.Runs, Run{Seed: uint64(i + 1), Values: parts.AddTo(outage(70)), Replay: replay})
	}
	return c
}

func TestFailureTable(t *testing.T) {
	limits := limitOf(t, "write_outage", "10s")
	cells := []Cell{
		failureCell("killed", "m=5", limits, 1, 2), failureCell("killed", "m=1", limits, 1, 1),
		failureCell("frozen", "m=5", limits, 5, 5), failureCell("frozen", "m=1", limits, 1, 1),
		failureCell("port", "m=5", limits, 6, 12), failureCell("port", "m=1", limits, 2, 3),
		failureCell("leaky", "m=5", limits, 0, 0), // it does not apply to the other column
	}
	cells[6].Current.Runs[1].Failed = []string{"leaks"}
	const want = `        rest of the site  failed part
                pause of     pause of
              writes (s)   writes (s)
m                 5     1      5     1
leaky           0.0     -   70.0     -  FAILS leaks
port           12.0!  3.0   70.0  70.0
frozen          5.0   1.0   70.0  70.0
killed          2.0   1.0   70.0  70.0
`
	g := NewFailureTable(cells, "")
	squeeze := func(s string) string { return regexp.MustCompile(` +`).ReplaceAllString(s, " ") }
	if got := g.table(100); squeeze(got) != squeeze(want) {
		t.Errorf("table() =\n%s\nwant\n%s", got, want)
	}
	if got, want := g.headline(), "A check FAILS in 1 of 4 failures. A limit is exceeded in 1."; got != want {
		t.Errorf("headline() = %q, want %q", got, want)
	}
	for name, tt := range map[string]struct {
		cells []Cell
		want  bool
	}{
		"only the failed part exceeds the limit": {cells[:4], true},
		"one seed exceeds the limit":             {cells[:6], false},
		"a check fails":                          {cells[6:], false},
		"a limit is never measured":              {[]Cell{failureCell("a", "", limitOf(t, "dns_dead", "1s"), 1)}, false},
	} {
		if got := NewFailureTable(tt.cells, "").OK(); got != tt.want {
			t.Errorf("OK() if %s = %t, want %t", name, got, tt.want)
		}
	}
}

func TestPartsOfAFailure(t *testing.T) {
	whole := append(outage(70),
		measure.Value{Name: measure.RemoteOutage, Amount: 60}, measure.Value{Name: measure.Detection, Amount: 8})
	split := &measure.Split{Hit: outage(70), Rest: append(outage(5), measure.Value{Name: measure.WriteOutage, Zone: "west", Amount: 4})}
	const hit, rest = "write_outage in the failed part", "write_outage in the rest of the site"
	for _, tt := range []struct {
		parts Parts
		want  string
	}{
		{Parts{Split: split}, hit + " 70, " + rest + " 5"},
		{Parts{}, rest + " 70"},
		{Parts{Split: split, Failure: failures.Failure{EndsApplications: true}}, rest + " 5"},
		{Parts{Limits: limitOf(t, "remote_outage", "1s")}, rest + " 70, remote_outage in the rest of the site 60"},
		{Parts{Limits: limitOf(t, "remote_outage", "1s"), Failure: failures.Failure{OfDatacenter: true}}, hit + " 60, " + rest + " 70"},
		{Parts{Split: split, Limits: limitOf(t, "detection", "1s")}, hit + " 70, " + rest + " 5, detection in the rest of the site 8"},
		{Parts{Split: split, Limits: limitOf(t, "write_outage in west", "1s")}, hit + " 70, " + rest + " 5, write_outage in the rest of west 4"},
	} {
		var added []string
		for _, v := range tt.parts.AddTo(whole)[len(whole):] {
			added = append(added, fmt.Sprint(v.Name.In(v.Zone), " ", v.Amount))
		}
		if got := strings.Join(added, ", "); got != tt.want {
			t.Errorf("%+v.AddTo() adds %q, want %q", tt.parts, got, tt.want)
		}
	}
}

func TestTwoKeysGiveRowsAndColumns(t *testing.T) {
	variants, err := Variants([]string{"a"}, []casefile.Setting{{Key: "for", Value: "1s,9s"}, {Key: "x", Value: "0"}, {Key: "m", Value: "5,1"}})
	if err != nil {
		t.Fatal(err)
	}
	var cells []Cell
	for i, amount := range []float64{1, 1, 9, 5} { // 5 is worse than the first variant, but better than the first of its row
		cells = append(cells, Cell{Trial: Trial{Variant: variants[i], Current: steady("", detection(amount, false)...)}})
	}
	got := strings.Join(strings.Fields(NewGrid(cells, "").table(100)), " ")
	if want := "detection (s) m 5 1 for=1s 1.0 1.0 for=9s 9.0 5.0↓"; got != want {
		t.Errorf("table() = %q, want %q", got, want)
	}
}

func TestGridFitsTheScreen(t *testing.T) {
	const screen = 100
	var values []measure.Value
	for _, name := range MainMeasures() {
		values = append(values, measure.Value{Name: name, Amount: 1})
	}
	for _, head := range []string{"12345678", strings.Repeat("long ", 10)} {
		var cells []Cell
		for column := range 4 {
			v := Variant{Row: "a", Column: fmt.Sprint("key=", head, column)}
			cells = append(cells, Cell{Trial: Trial{Variant: v, Current: steady("", values...)}})
		}
		got := NewGrid(cells, "").table(screen)
		if widthOf(got) > screen || !strings.Contains(got, "sessions_ended") || !strings.Contains(got, head+"3") {
			t.Errorf("table() =\n%s\nwant all measures and columns within %d characters", got, screen)
		}
	}
}

func TestMendedFailureComesFirstAndNeedsNoFreshSeeds(t *testing.T) {
	withEarlier := func(row string, earlier, current float64) Cell {
		c := failureCell(row, "", nil, current)
		c.Earlier = failureCell(row, "", nil, earlier).Current
		c.FirstSeeds = []uint64{1}
		c.OnlyLosses = true
		return c
	}
	cells := []Cell{withEarlier("lost", 1, 9), withEarlier("mended", 70, 6)}
	got := strings.Join(strings.Fields(NewFailureTable(cells, "v1").table(100)), " ")
	if want := "mended 70.0→6.0 70.0→70.0 lost 1.0→9.0 70.0→70.0"; !strings.HasSuffix(got, want) {
		t.Errorf("table() = %q, want the suffix %q", got, want)
	}
	if lost, mended := cells[0].Open(), cells[1].Open(); !lost || mended {
		t.Errorf("Open() = %t for a loss and %t for a gain, want true and false", lost, mended)
	}
}

func TestFilesOfAFailureTable(t *testing.T) {
	const markup = "<script>"
	g := NewFailureTable([]Cell{failureCell(markup, "m=5", limitOf(t, "write_outage", "10s"), 6, 12, 7)}, "")
	dir := t.TempDir()
	if err := g.Write(dir, "", nil); err != nil {
		t.Fatal(err)
	}
	read := func(file string) string {
		text, err := os.ReadFile(filepath.Join(dir, file))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	leadsToReplay := `(?s)<a class="over" href="#run-1"[^>]*>12\.0!</a>.* id="run-1">[^\n]*<code>simctl run -seed 2 &lt;script`
	if page := read("index.html"); !regexp.MustCompile(leadsToReplay).MatchString(page) || strings.Contains(page, markup) {
		t.Errorf("index.html =\n%s\nwant it to match %s, with %s escaped", page, leadsToReplay, markup)
	}
	var objects []map[string]any
	if err := json.Unmarshal([]byte(read("table.json")), &objects); err != nil {
		t.Fatal(err)
	}
	lines, err := csv.NewReader(strings.NewReader(read("table.csv"))).ReadAll()
	if err != nil || len(objects) != 2 || len(lines) != 3 || len(lines[0]) != len(objects[0]) {
		t.Fatalf("table.csv = %q, %v, and table.json = %v; want two figures with the same fields in each", lines, err, objects)
	}
	for i, object := range objects {
		for j, field := range lines[0] {
			if got, want := lines[i+1][j], fmt.Sprint(object[field]); got != want {
				t.Errorf("table.csv has %s = %q in figure %d, want %q as in table.json", field, got, i, want)
			}
		}
	}

	later, _ := New([]Column{column("a", "1"), column("b", "1")})
	if err := later.Write(dir, "", nil); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "table.json")); err == nil {
		t.Error("table.json is still there after another comparison, want it removed")
	}
}
