package browser

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// The checks in this file are parts of TestReportOfAFailedRun, and expect the report of the scenario canary.

// execute runs JavaScript statements in the page.
func (b *tab) execute(statements string) {
	b.t.Helper()
	evaluate[bool](b, "{ "+statements+"; return true }")
}

// choose selects an option of a select element.
func (b *tab) choose(selector, value string) {
	b.t.Helper()
	b.execute(fmt.Sprintf(`const s = document.querySelector(%q); s.value = %q; s.dispatchEvent(new Event("change"))`, selector, value))
}

// wantText checks that an element contains a text now.
func (b *tab) wantText(selector, want string) {
	b.t.Helper()
	if got := b.text(selector); !strings.Contains(got, want) {
		b.t.Errorf("text of %s = %.600q, want %q in it", selector, got, want)
	}
}

// isOnScreen reports whether the middle of an element is in the viewport, and nothing covers it.
func (b *tab) isOnScreen(selector string) bool {
	b.t.Helper()
	return evaluate[bool](b, fmt.Sprintf(`{
		const element = document.querySelector(%q), box = element.getBoundingClientRect();
		return element.contains(document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2));
	}`, selector))
}

// drawnTexts returns the texts that the timeline draws.
func (b *tab) drawnTexts() []string {
	b.t.Helper()
	return evaluate[[]string](b, `{
		const all = [], ctx = report.chart.getContext("2d");
		ctx.fillText = (text) => all.push(text);
		report.draw();
		delete ctx.fillText;
		return all;
	}`)
}

// timelineState returns the values of the controls, and what the timeline shows.
func (b *tab) timelineState() string {
	b.t.Helper()
	b.await("#window", " to ")
	return evaluate[string](b, `JSON.stringify({
		controls: [...document.querySelectorAll("#timeline select, #timeline input")].map((c) => c.type === "checkbox" ? c.checked : c.value),
		texts: ["#window", "#matches", "#details h2"].map((selector) => document.querySelector(selector).innerText),
		shown: [report.run.ops, report.run.events].map((items) => items.filter((item) => item.shown).length),
	})`)
}

// checkLinks checks that Back, a reload and a link in another browser all show the same moment.
func checkLinks(t *testing.T, file string) {
	b := open(t, file)
	initial := b.timelineState()
	b.do(chromedp.KeyEvent("nnm"))
	b.choose("#filter-node", "s1")
	b.choose("#filter-key", "k0")
	b.execute(`for (const name of ["unknown", "logs"]) document.querySelector("[data-show=" + name + "]").click()`)
	b.press("#search", "k0 = c")
	want := b.timelineState()
	eventually(t, func() error {
		if !evaluate[bool](b, "!report.linkTimer") {
			return errors.New("the page has not yet written its URL")
		}
		return nil
	})
	link := evaluate[string](b, "location.href")
	check := func(action string, b *tab, want string) {
		t.Helper()
		if got := b.timelineState(); got != want {
			t.Errorf("after %s the timeline shows\n%s\nwant\n%s", action, got, want)
		}
	}

	b.execute(`addEventListener("unload", () => {})`) // keeps the page out of the back/forward cache
	b.do(chromedp.Navigate("about:blank"))
	b.must(chromedp.Run(b.ctx, chromedp.Evaluate[bool]("setTimeout(() => history.back()), true")))
	check("Back", b, want)
	b.do(chromedp.Reload())
	check("a reload", b, want)

	colleague := newTab(t, "file://"+file)
	colleague.do(chromedp.Navigate(link))
	check("opening "+link, colleague, want)
	if !colleague.isOnScreen("#details h2") {
		t.Errorf("after opening %s the details are off the screen, want them on it", link)
	}
	colleague.execute(`location.hash = "from=soon&to=1e999&node=s99&key=%&messages=some&select=op-999999&hide=nothing"`)
	check("a link with what the run lacks", colleague, initial)
}

// checkFilters checks that filters find what the header counts, and hide no cause.
func checkFilters(b *tab) {
	t := b.t
	unknown := evaluate[string](b, `report.run.run.unknown.toLocaleString("en")`)
	b.wantText("#facts", "outcome unknown\n"+unknown)
	b.wantText("#outcomes", "failed, outcome unknown\n"+unknown)

	// All servers are on a side of each partition, whichever is its target.
	partitions := evaluate[int](b, `report.run.faults.filter((f) => f.kind === "partition").length`)
	for _, node := range []string{"s1", "s2"} {
		b.choose("#filter-node", node)
		if got := evaluate[int](b, `report.run.faults.filter((f) => f.kind === "partition" && f.shown).length`); got != partitions {
			t.Errorf("the filter %s shows %d partitions, want all %d", node, got, partitions)
		}
	}
	b.choose("#filter-node", "c1")
	b.execute("report.view.set(5e9, 10e9)")
	if texts := b.drawnTexts(); !slices.Contains(texts, "side 2") {
		t.Errorf("with the filter c1 the timeline has the labels %q, want the sides of the servers", texts)
	}
}

// checkSearchInLogs searches for a word that only log lines have.
func checkSearchInLogs(b *tab) {
	const word = "leadership"
	lines := evaluate[int](b, `report.run.events.filter((e) => e.kind === "log" && e.text.toLowerCase().includes("`+word+`")).length`)
	b.press("#search", word)
	b.wantText("#matches", fmt.Sprintf(", %d log lines", lines))
	b.wantText("#details", word+" acquired")
	b.execute("report.select(report.run.nodes[report.run.terms[0].node])")
	listed := evaluate[[]string](b, `[...document.querySelectorAll("#details time")].map((time) => time.parentNode.innerText)`)
	if len(listed) == 0 || slices.ContainsFunc(listed, func(line string) bool { return !strings.Contains(line, word) }) {
		b.t.Errorf("the first leader lists the lines %.60q, want some, and %q in each", listed, word)
	}
}

// checkCutLists checks that long lists in the details say what they omit, and show it on request.
func checkCutLists(b *tab) {
	const entries = 400
	for name, selection := range map[string]string{
		"operations of a finding": "const f = run.findings[0]; f.ops = many(f.ops[0]); report.select(f)",
		"findings of an operation": "const op = run.ops[run.findings[1].ops[0]]; op.findings = many(op.findings[0]); " +
			"report.select(op)",
		"writes to a key": `const op = run.ops.find((o) => o.kind === "put"); run.ops.push(...many({ ...op })); report.select(op)`,
		"log lines":       "const node = run.nodes[0]; node.events = many(node.events[0]); report.select(node)",
	} {
		b.execute(fmt.Sprintf("const { run } = report, many = (item) => Array(%d).fill(item); %s", entries, selection))
		b.wantText("#details", " more")
		b.execute(`document.querySelector("#details .more")?.click()`)
		if got := evaluate[int](b, `document.querySelectorAll("#details button").length`); got < entries {
			b.t.Errorf("the expanded list of %s has %d buttons, want at least %d", name, got, entries)
		}
	}
}

// checkMessages clicks on arrows, and looks at a time whose messages the page omits.
func checkMessages(b *tab) {
	t := b.t
	b.choose("#messages", "all")
	b.execute(`const { windows } = report.run.sample, i = windows.findIndex((w, i) => windows[i + 1]?.from > w.until + 2e8);
		report.view.set(windows[i].until + 1e8, windows[i].until + 2e8)`)
	if texts := strings.Join(b.drawnTexts(), "; "); !strings.Contains(texts, "omits the messages") || strings.Contains(texts, "no messages") {
		t.Errorf("where messages are omitted the timeline draws %q, want a notice that says so", texts)
	}
	b.wantText("#details", "messages the page omits")

	// Only the response to a stale read remains. Its tip is inside the ring of the finding.
	b.do(chromedp.KeyEvent("n"))
	type point struct{ X, Y float64 }
	points := evaluate[map[string]point](b, `{
		const { run, view, layout } = report, op = run.ops[run.findings[0].ops[0]];
		const m = run.messages.findLast((m) => m.to === op.node && m.arrived <= op.end);
		run.messages = [m];
		const box = report.chart.getBoundingClientRect(), from = layout.byNode.get(m.from), to = layout.byNode.get(m.to);
		const start = { x: box.x + view.x(m.sent), y: box.y + from.y + from.height - 8 };
		const tip = { x: box.x + view.x(m.arrived), y: box.y + to.y + 8 };
		return { tip, middle: { x: (start.x + tip.x) / 2, y: (start.y + tip.y) / 2 } };
	}`)
	for name, p := range points {
		b.execute("report.select(null); report.draw()")
		b.do(chromedp.MouseClickXY(p.X, p.Y))
		if got := evaluate[string](b, `report.selected?.type ?? "nothing"`); got != "message" {
			t.Errorf("a click on the %s of an arrow selects %s, want the message", name, got)
		}
	}
}

// checkScrolling checks that what a click opens is on a small screen, as is the button for the next finding.
func checkScrolling(b *tab) {
	t := b.t
	for _, width := range []int64{1280, 800} {
		b.do(chromedp.EmulateViewport(width, 800))
		b.execute(`document.querySelectorAll("#more details:has(table)").forEach((d) => { d.open = true })`)
		links := map[string]string{
			"the next finding": "#next",
			"the last fault":   "#more details:has(table) tr:last-child button",
			"the last leader":  "#more details:has(table) + details:has(table) tr:last-child button",
		}
		for name, link := range links {
			b.press(link, kb.Enter)
			for _, selector := range []string{"#details h2", "#next"} {
				if !b.isOnScreen(selector) {
					t.Errorf("at %dx800, after going to %s, %s is off the screen; want it on it", width, name, selector)
				}
			}
		}
	}

	b.do(chromedp.EmulateViewport(1280, 800))
	b.execute("scrollTo(0, 0)")
	b.press("[data-finding]", kb.Enter)
	for i, name := range []string{"read", "missed write"} {
		y := evaluate[float64](b, fmt.Sprintf("report.locate(report.run.ops[report.selected.ops[%d]]).y", i))
		if y < 0 || y > 800 {
			t.Errorf("at 1280x800, the %s of the selected finding is at y = %.0f; want it on the screen", name, y)
		}
	}
	b.execute(`report.setFilter({ search: "absent" })`)
	b.await("#details", "The filters hide")
	b.execute(`report.setFilter({ search: "" })`)

	b.do(chromedp.KeyEvent("nn"))
	const index = "report.run.findings.indexOf(report.selected)"
	before := evaluate[int](b, index)
	b.press("#details .lines button", kb.Enter) // an operation of the finding
	b.do(chromedp.KeyEvent("n"))
	if got := evaluate[int](b, index); got != before+1 {
		t.Errorf("after finding %d and a click on its operation, n selects finding %d; want %d", before, got, before+1)
	}
}
