package browser

import (
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// open opens a report, and fails the test if it requests any other file.
func open(t *testing.T, file string) *tab {
	t.Helper()
	b := newTab(t, "file://"+file)
	b.do(chromedp.Navigate("file://" + file))
	return b
}

// reportFromTest runs a test of package report, and returns the path of the report.html that it writes.
func reportFromTest(t *testing.T, test string) (file string) {
	t.Helper()
	dir := t.TempDir()
	if out, err := goCommand("test", "./scenarios/report", "-run", "^"+test+"$", "-artifacts", "-outputdir", dir); err != nil {
		t.Fatalf("%s: %v\n%s", test, err, out)
	}
	err := filepath.WalkDir(dir, func(path string, _ os.DirEntry, err error) error {
		if filepath.Base(path) == "report.html" {
			file = path
		}
		return err
	})
	if file == "" {
		t.Fatalf("%s left no report.html: %v", test, err)
	}
	return file
}

// simctl runs simctl in Tribune's module, and returns its output. It ignores the exit status, which is 1 if a check fails.
func simctl(t *testing.T, args ...string) string {
	t.Helper()
	out, err := goCommand(append([]string{"run", "tribune/cmd/simctl"}, args...)...)
	var exitErr *exec.ExitError
	if err != nil && !errors.As(err, &exitErr) {
		t.Fatal(err)
	}
	return string(out)
}

// runScenario runs a scenario and returns the path of its report.html.
func runScenario(t *testing.T, scenario string, args ...string) string {
	t.Helper()
	dir := t.TempDir()
	all := append([]string{"run", "-seed", "1", "-report", dir}, args...)
	out := simctl(t, append(all, "scenarios/"+scenario+".yaml")...)
	file := filepath.Join(dir, scenario+"-1", "report.html")
	if info, err := os.Stat(file); err != nil || info.Size() > 10<<20 {
		t.Fatalf("simctl run %s: Stat(%s) = %v, want a report of at most 10 MiB; output:\n%s", scenario, file, err, out)
	}
	return file
}

// TestReportOfAFailedRun drives the report with the mouse and the keyboard.
func TestReportOfAFailedRun(t *testing.T) {
	file := runScenario(t, "canary")
	t.Run("findings", func(t *testing.T) { checkFindings(open(t, file)) })
	t.Run("zoom, filter, messages", func(t *testing.T) { checkTimeline(open(t, file)) })
	t.Run("links", func(t *testing.T) { checkLinks(t, file) })
	t.Run("filters", func(t *testing.T) { checkFilters(open(t, file)) })
	t.Run("search in logs", func(t *testing.T) { checkSearchInLogs(open(t, file)) })
	t.Run("cut lists", func(t *testing.T) { checkCutLists(open(t, file)) })
	t.Run("arrows", func(t *testing.T) { checkMessages(open(t, file)) })
	t.Run("scrolling", func(t *testing.T) { checkScrolling(open(t, file)) })
}

// checkFindings checks the verdicts and the navigation from a finding to its operation.
func checkFindings(b *tab) {
	t := b.t
	if got := b.text("#outcome"); got != "1 of 9 checks failed" {
		t.Errorf("outcome = %q, want 1 of 9 checks failed", got)
	}
	if got := evaluate[float64](b, "report.chart.getBoundingClientRect().top"); got > 600 {
		t.Errorf("the timeline begins %.0f pixels below the top, want at most 600", got)
	}
	if got := b.text("#verdicts .passed > summary"); !strings.Contains(got,
		"8 checks are as expected") || !strings.Contains(got, "durable") {
		t.Errorf("summary of the other checks = %q, want 8 as expected, with durable", got)
	}
	first := b.text("[data-finding]")
	if !strings.Contains(first, "stale read") || !strings.Contains(first, "was overwritten by") {
		t.Fatalf("first finding = %q, want a stale read of an overwritten value", first)
	}

	// A click on the finding goes to the operation.
	b.do(chromedp.Click(chromedp.CSS("[data-finding]")))
	if got := b.text("#details"); !strings.Contains(got, "was overwritten by") || !strings.Contains(got,
		"Operations involved") {
		t.Errorf("details = %q, want the overwriting write and the operations involved", got)
	}
	type position struct{ X, Y, From, Until, Call float64 }
	const failing = "report.run.ops[report.run.findings[0].ops[0]]"
	p := evaluate[position](b, "({...report.locate("+failing+"), from: report.view.from, until: report.view.until, call: "+failing+
		".call})")
	// encoding/json ignores case, so the property x fills the field X.
	if p.Call < p.From || p.Call > p.Until || p.Until-p.From > 20e9 {
		t.Errorf("window = %v to %v, want at most 20s around the operation at %v", p.From, p.Until, p.Call)
	}

	// The keys for zooming keep the selection in the window.
	b.do(chromedp.KeyEvent("+"), chromedp.KeyEvent("+"), chromedp.KeyEvent("+"))
	if p = evaluate[position](b, "({from: report.view.from, until: report.view.until, call: "+failing+
		".call})"); p.Call < p.From || p.Call > p.Until {
		t.Errorf("window after zooming in = %v to %v, want it to contain the operation at %v", p.From, p.Until, p.Call)
	}
	b.do(chromedp.Click(chromedp.CSS("[data-finding]")))
	if got := b.text("#details"); !strings.Contains(got, "simctl trace") || !strings.Contains(got,
		"simctl debug -until 'at>=") {
		t.Errorf("details = %q, want the commands simctl trace and simctl debug", got)
	}

	// A click on the operation in the timeline shows its details.
	b.do(chromedp.KeyEvent(kb.Escape))
	if got := b.text("#details"); !strings.Contains(got, "Nothing is selected") {
		t.Errorf("details after Escape = %q, want Nothing is selected", got)
	}
	p = evaluate[position](b, "report.locate("+failing+")")
	b.do(chromedp.MouseClickXY(p.X, p.Y))
	want := evaluate[string](b, failing+".what")
	if got := b.text("#details"); !strings.HasPrefix(got, want) || !strings.Contains(got,
		"stale read") || !strings.Contains(got, "returned") {
		t.Errorf("details = %q, want the operation %q with its stale read and its return", got, want)
	}
}

// checkTimeline zooms, drags and filters the timeline.
func checkTimeline(b *tab) {
	t := b.t
	length := func() float64 { return evaluate[float64](b, "report.view.length") }
	fullLength := length()
	b.do(chromedp.KeyEvent("+"))
	if got := length(); got != fullLength/2 {
		t.Errorf("window length after the key + = %v, want %v", got, fullLength/2)
	}
	b.do(chromedp.KeyEvent("0"), chromedp.Click(chromedp.CSS("#zoom-in")), chromedp.Click(chromedp.CSS("#zoom-in")))
	if got := length(); got != fullLength/4 {
		t.Errorf("window length after two clicks on zoom-in = %v, want %v", got, fullLength/4)
	}
	type point struct{ X, Y float64 }
	cursor := evaluate[point](b,
		"(() => { report.chart.scrollIntoView(); const r = report.chart.getBoundingClientRect(); "+
			"return { x: r.left + 400, y: r.top + 200 } })()")
	before := length()
	b.do(chromedp.MouseEvent(input.DispatchMouseEventTypeMouseWheel, cursor.X, cursor.Y,
		func(p *input.DispatchMouseEventParams) {
			p.DeltaX = 0.01 // both deltas must be set
			p.DeltaY = -300
		}))
	eventually(t, func() error { // wheel events are asynchronous
		if got := length(); got >= before {
			return fmt.Errorf("window length after a wheel event = %v, want less than %v", got, before)
		}
		return nil
	})
	from := evaluate[float64](b, "report.view.from")
	b.do(chromedp.DragAndDropXY(cursor.X, cursor.Y, cursor.X-120, cursor.Y))
	if got := evaluate[float64](b, "report.view.from"); got <= from {
		t.Errorf("window start after a drag = %v, want more than %v", got, from)
	}

	// A search filters operations.
	b.do(chromedp.KeyEvent("0"), chromedp.SendKeys(chromedp.CSS("#search"), "put c8-5"))
	type shown struct{ Found, All int }
	s := evaluate[shown](b, "({ found: report.filter.shownOpCount, all: report.run.ops.length })")
	if s.Found == 0 || s.Found > 30 || s.All < 5000 || !strings.Contains(b.text("#matches"),
		fmt.Sprintf("%d of", s.Found)) {
		t.Errorf("search matched %d of %d operations and shows %q, want 1 to 30 of at least 5000, and that count shown",
			s.Found, s.All, b.text("#matches"))
	}
	evaluate[bool](b, "(() => { const s = document.getElementById('search'); s.value = ''; return s.dispatchEvent(new "+
		"Event('input')) })()")
	b.do(chromedp.Click(chromedp.CSS("label:has([data-show=done])")))
	if got := evaluate[bool](b, "report.run.ops.every((o) => o.shown === (o.outcome !== 'done'))"); !got {
		t.Error("after a click on the filter \"done\": want exactly the operations with that outcome hidden")
	}

	// Messages appear once there are few enough to tell apart.
	arrows := func() int {
		return evaluate[int](b, "report.lastScene.hits.filter((h) => h.item.type === 'message').length")
	}
	evaluate[bool](b, "(document.getElementById('search').blur(), true)")
	b.do(chromedp.KeyEvent("m"))
	if n := arrows(); n != 0 {
		t.Errorf("%d messages drawn for the whole run, want 0", n)
	}
	evaluate[bool](b, "(report.view.set(7e9, 7.2e9), true)")
	if n := arrows(); n == 0 {
		t.Error("no messages drawn in a window of 200ms, want some")
	}
}

// TestThemesAndPrinting checks that the light and dark themes differ, and that the report prints to PDF.
func TestThemesAndPrinting(t *testing.T) {
	b := open(t, runScenario(t, "partition", "-duration", "20s"))
	if got := b.text("#outcome"); got != "all as expected" {
		t.Errorf("outcome = %q, want all as expected", got)
	}
	background := func() string { return evaluate[string](b, "getComputedStyle(document.body).backgroundColor") }
	light := background()
	b.do(chromedp.Click(chromedp.CSS("#theme")), chromedp.Click(chromedp.CSS("#theme")))
	if dark := background(); dark == light {
		t.Errorf("background = %s in both themes, want different colours", dark)
	}
	pdf, err := chromedp.Run(b.ctx, chromedp.PrintToPDF())
	if err != nil || !strings.HasPrefix(string(pdf), "%PDF") {
		t.Errorf("PrintToPDF() = %.20q, %v; want a PDF document", pdf, err)
	}
}

// TestMeasuresAndLabels records the texts that the timeline draws.
func TestMeasuresAndLabels(t *testing.T) {
	b := open(t, runScenario(t, "partition", "-duration", "30s"))
	if got := b.text("#measures"); !strings.Contains(got, "write_outage") {
		t.Errorf("table of measures = %q, want write_outage", got)
	}
	tip := evaluate[string](b, `(() => {
		const lane = report.layout.lanes.find((l) => l.plot?.unit === "fraction");
		return amountsAt(report, report.view.x(12.3e9), lane.y + 1).join(" · ");
	})()`)
	var from, until float64
	if _, err := fmt.Sscanf(tip, "over %f s to %f s:", &from, &until); err != nil || from > 12.3 || until < 12.3 {
		t.Errorf("tip of a plot at 12.3 s = %q, want it to name an interval around that time", tip)
	}
	type label struct {
		Text           string
		Left, Right, Y float64
	}
	labels := evaluate[[]label](b, `(() => {
		const all = [], ctx = report.chart.getContext("2d");
		ctx.fillText = (text, x, y) => {
			const box = ctx.measureText(text);
			all.push({ text, y, left: x - box.actualBoundingBoxLeft, right: x + box.actualBoundingBoxRight });
		};
		report.run.faults.push(...Array.from({ length: 20 }, () => ({ ...report.run.faults[0] }))); // more than there are rows
		report.resize();
		report.draw();
		return all;
	})()`)
	drawn := map[string]bool{}
	for i, l := range labels {
		drawn[l.Text] = true
		for _, other := range labels[:i] {
			if math.Abs(l.Y-other.Y) < 10 && l.Left < other.Right && other.Left < l.Right {
				t.Errorf("label %+v overprints %+v, want them apart", l, other)
			}
		}
	}
	titles := evaluate[[]string](b, "report.run.measures.plots.map((p) => p.title)")
	if len(titles) != 4 {
		t.Errorf("plots = %q, want four", titles)
	}
	for _, want := range append(titles, "side 1", "side 2") {
		if !drawn[want] {
			t.Errorf("the timeline has the labels %v, want %q among them", drawn, want)
		}
	}
}

// TestReportOfACrash checks that the report shows the output of the process, and that a click on the
// finding scrolls to the end of the trace.
func TestReportOfACrash(t *testing.T) {
	b := open(t, reportFromTest(t, "TestReportFromTheTraceOfACrash"))
	if got := b.text("#outcome"); got != "the run died" {
		t.Errorf("outcome = %q, want the run died", got)
	}
	if got := b.text("#verdicts"); !strings.Contains(got,
		"no result, expected a result") || !strings.Contains(got, "panic: <no> lock") {
		t.Errorf("verdicts = %q, want the missing result and the panic", got)
	}
	if got := b.text("#more"); !strings.Contains(got, "goroutine 1:") || !strings.Contains(got,
		"the last line") || !strings.Contains(got, "simctl replay") {
		t.Errorf("text below the timeline = %q, want the stack, the last output line and simctl replay", got)
	}
	b.do(chromedp.KeyEvent("+"), chromedp.KeyEvent("+"), chromedp.Click(chromedp.CSS("[data-finding]")))
	type window struct{ From, Until, End float64 }
	if w := evaluate[window](b,
		"({ from: report.view.from, until: report.view.until, end: report.run.end })"); w.Until < w.End || w.From <= 0 {
		t.Errorf("window after a click on the finding = %+v, want From > 0 and Until >= End", w)
	}
}

// TestPageOfAHarnessRun opens the page that package harness writes.
func TestPageOfAHarnessRun(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../../examples/register/testdata")); err != nil { // the trace is written there
		t.Fatal(err)
	}
	file, caseFile := filepath.Join(dir, "split.html"), filepath.Join(dir, "split.yaml")
	out, err := goCommand("test", "tribune/examples/register", "-harness.case", caseFile, "-harness.page", file)
	if _, statErr := os.Stat(file); statErr != nil {
		t.Fatalf("go test -harness.page wrote no page: %v (exit: %v)\n%s", statErr, err, out)
	}
	b := open(t, file)
	if got := b.text("#outcome"); got != "1 of 1 checks failed" {
		t.Fatalf("outcome = %q, want 1 of 1 checks failed", got)
	}
	b.wantText("#verdicts", "exercised: ")
	b.do(chromedp.Click(chromedp.CSS("[data-finding]")))
	if got := b.text("#details"); !strings.Contains(got, "was overwritten by") || !strings.Contains(got,
		"simctl trace "+filepath.Join(dir, "split.trace")+" -from") || !strings.Contains(got, "-harness.debug 'goto ") ||
		strings.Contains(got, "goto 0s") {
		t.Errorf("details = %q, want the overwriting write, and commands for the trace and the debugger", got)
	}
}

// TestReportOfALongRun opens the report of a ten-minute run with 30,000 operations, and logs its drawing time.
func TestReportOfALongRun(t *testing.T) {
	b := open(t, reportFromTest(t, "TestPageOfALongRun"))
	b.do(chromedp.Click(chromedp.CSS("[data-finding]")))
	b.await("#details", "an old value")
	b.do(chromedp.KeyEvent("0"))
	minMillis := evaluate[float64](b, "Math.min(...Array.from({ length: 10 }, () => { const t = performance.now(); "+
		"report.draw(); return performance.now() - t }))")
	t.Logf("drawing %d operations takes %.1f ms", evaluate[int](b, "report.run.ops.length"), minMillis)
}
