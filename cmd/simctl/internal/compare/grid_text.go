package compare

import (
	"fmt"
	"slices"
	"strings"

	"tribune/scenarios/spec/measure"
)

// The marks of figures.
const (
	overLimitMark  = "!"
	worseMark      = "↑"
	betterMark     = "↓"
	unmeasuredMark = "-"
	arrow          = "→"
)

// number returns the amount in the unit of its quantity's title.
func (f figure) number() string {
	if !f.measured {
		return unmeasuredMark
	}
	d, _ := measure.Lookup(f.Name)
	_, factor := gridUnit(d)
	amount := factor * f.Amount
	digits := 1
	isWhole := amount == 0 || amount >= 1
	if d.Unit == measure.Count || d.Unit == measure.Fraction && isWhole {
		digits = 0
	}
	if f.AtLeast {
		return fmt.Sprintf("≥%.*f", digits, amount)
	}
	return fmt.Sprintf("%.*f", digits, amount)
}

func (f figure) marks() string {
	marks := map[verdict]string{worse: worseMark, better: betterMark}[f.verdict]
	if f.overLimit {
		return overLimitMark + marks
	}
	return marks
}

// gridUnit returns the end of a title that names the unit of a measure in a grid, and the factor that converts amounts to it.
func gridUnit(d measure.Definition) (suffix string, factor float64) {
	switch {
	case isLatency(d):
		return " (ms)", 1000
	case d.Unit == measure.Seconds:
		return " (s)", 1
	case d.Unit == measure.Fraction:
		return " (%)", 100
	case d.Unit == measure.BytesPerSecond:
		return " (kB/s)", 0.001
	}
	return "", 1
}

// title returns the two lines above the figures of a quantity.
func (g Grid) title(q quantity) (first, second string) {
	d, _ := measure.Lookup(q.name)
	unit, _ := gridUnit(d)
	plain := map[measure.Name]string{
		measure.WriteOutage:    "pause of\nwrites",
		measure.RequestsFailed: "failed\nrequests",
		measure.DNSFailed:      "failed\nlookups",
		measure.SessionsEnded:  "lost\nlocks",
	}
	isOfPart := q.zone == restOfSite || q.zone == failedPart
	switch words, hasWords := plain[q.name]; {
	case isOfPart && hasWords:
		first, second, _ = strings.Cut(words, "\n")
		return first, second + unit
	case isOfPart || q.zone == "":
		return "", string(q.name) + unit
	}
	return string(q.name), "in " + strings.TrimPrefix(q.zone, "the rest of ") + unit
}

// part returns the heading that a quantity shares with its neighbours, or "" if the grid has none.
func (g Grid) part(q quantity) string {
	switch {
	case !g.ofFailures:
		return ""
	case q.zone == failedPart:
		return "failed part"
	}
	return "rest of the site"
}

// heads returns the key that the names of all columns begin with, if any, and what follows it in each.
func (g Grid) heads() (key string, values []string) {
	key, _, _ = strings.Cut(g.columns[0], "=")
	for _, name := range g.columns {
		value, hasKey := strings.CutPrefix(name, key+"=")
		if !hasKey {
			return "", g.columns
		}
		values = append(values, value)
	}
	return key, values
}

// Text returns the table, the remarks and the conclusion. Sentences wrap at width. The table may be as wide as screen.
func (g Grid) Text(remarks []string, width, screen int) string {
	return g.table(screen) + "\n" + wrap("", "", g.legend(), width) + Remarks(abridge(append(g.remarks(), remarks...)), width) +
		g.conclusion(width)
}

func (g Grid) conclusion(width int) string {
	if g.headline() == "" {
		return ""
	}
	return "\n" + wrap("", "", g.headline(), width)
}

// table returns the table as text. If it is too wide, it continues below with the next quantities. If even one quantity is
// too wide because of the names of its columns, they are numbered.
func (g Grid) table(screen int) string {
	if len(g.quantities) == 0 {
		return "No run measured anything.\n"
	}
	var parts []string
	key, heads := g.heads()
	const longestNumber = len("#99")
	if widthOf(g.block(g.quantities[:1], key, heads)) > screen && widthOf(strings.Join(heads, "\n")) > longestNumber {
		var names strings.Builder
		key, heads = "", nil
		for i, name := range g.columns {
			heads = append(heads, fmt.Sprint("#", i+1))
			names.WriteString(wrap(heads[i]+": ", "  ", name, screen))
		}
		parts = append(parts, names.String())
	}
	for rest := g.quantities; len(rest) > 0; {
		n := 1
		for n < len(rest) && widthOf(g.block(rest[:n+1], key, heads)) <= screen {
			n++
		}
		parts = append(parts, g.block(rest[:n], key, heads))
		rest = rest[n:]
	}
	return strings.Join(parts, "\n")
}

// block returns the table of some quantities.
func (g Grid) block(quantities []quantity, key string, heads []string) string {
	const gap = "  "
	names := []string{"", "", "", key} // beside the part, the title and the heads
	checks := make([]string, len(names))
	for _, r := range g.rows {
		names = append(names, r.name)
		checks = append(checks, "")
		if failed, _ := r.failedChecks(); len(failed) > 0 {
			checks[len(checks)-1] = "FAILS " + strings.Join(failed, ", ")
		}
	}
	strips := [][]string{padRight(names)}
	for len(quantities) > 0 {
		part := g.part(quantities[0])
		var ofPart [][]string
		for len(quantities) > 0 && g.part(quantities[0]) == part {
			ofPart = append(ofPart, g.strip(quantities[0], heads))
			quantities = quantities[1:]
		}
		strips = append(strips, underHeading(part, beside(gap, ofPart...)))
	}
	var b strings.Builder
	for _, l := range beside(gap, append(strips, checks)...) {
		if l = strings.TrimRight(l, " "); l != "" {
			b.WriteString(l + "\n")
		}
	}
	return b.String()
}

// strip returns the lines of one quantity, all of one width: its title, the heads of the columns, and the rows.
func (g Grid) strip(q quantity, heads []string) []string {
	var columns [][]string
	for column, head := range heads {
		numbers, marks := []string{head}, []string{""}
		var earlier []string
		for _, r := range g.rows {
			figures := g.figures(r, column, q)
			current := figures[len(figures)-1]
			numbers = append(numbers, current.number())
			marks = append(marks, current.marks())
			earlier = append(earlier, figures[0].number()+arrow)
		}
		if g.revision != "" {
			numbers = append([]string{head}, beside("", padLeft(earlier), padRight(numbers[1:]))...)
		}
		columns = append(columns, beside("", padLeft(numbers), padRight(marks)))
	}
	first, second := g.title(q)
	return padLeft(append([]string{first, second}, beside("  ", columns...)...))
}

// underHeading returns lines below a heading that spans them.
func underHeading(heading string, lines []string) []string {
	if spare := widthOf(lines[0]) - widthOf(heading); heading != "" && spare > 0 {
		heading += " " + strings.Repeat("-", spare-1)
	}
	return padLeft(append([]string{heading}, lines...))
}

// beside joins strips line by line.
func beside(gap string, strips ...[]string) []string {
	lines := slices.Clone(strips[0])
	for _, strip := range strips[1:] {
		for i := range lines {
			lines[i] += gap + strip[i]
		}
	}
	return lines
}

func padLeft(lines []string) []string  { return pad("%*s", lines) }
func padRight(lines []string) []string { return pad("%-*s", lines) }

func pad(format string, lines []string) []string {
	width := widthOf(strings.Join(lines, "\n"))
	padded := make([]string, len(lines))
	for i, l := range lines {
		padded[i] = fmt.Sprintf(format, width, l)
	}
	return padded
}
