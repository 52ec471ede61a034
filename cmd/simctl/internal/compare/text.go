package compare

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode/utf8"
)

// Distributions returns a table with the median, the 90th percentile and the worst value of each measure, or "" if
// the runs measured nothing.
func Distributions(c Column) string {
	rows := rowsOf([]Column{c})
	if len(rows) == 0 {
		return ""
	}
	cells := [][]string{{fmt.Sprintf("%s, %d seeds", c.Name, len(c.Runs)), "median", "p90", "worst", "seed", ""}}
	for _, r := range rows {
		s := r.samples[0]
		worst := s.worst()
		cells = append(cells, []string{
			r.label(), s.median().String(), s.percentile(90).String(), worst.String(), fmt.Sprint(worst.seed),
			s.caveats(len(c.Runs)),
		})
	}
	return align(cells)
}

// Text returns the failures, the conclusions, the other remarks and the table, in lines of at most width characters.
// Only a longer word, such as a path, or a command exceeds that.
func (c Comparison) Text(remarks []string, width int) string {
	var b strings.Builder
	failures, others := parseRemarks(remarks)
	if len(failures) > 0 {
		b.WriteString(layOut(failures, width) + "\n")
	}
	for _, conclusion := range c.conclusions() {
		with, instead := "With "+conclusion.Variant, "instead of "+conclusion.Base+":"
		if heading := with + " " + instead; widthOf(heading) <= width {
			b.WriteString(heading + "\n")
		} else {
			b.WriteString(wrap("", "", with, width) + wrap("", "", instead, width))
		}
		for _, sentence := range slices.Concat(conclusion.Failures, conclusion.Caveats, conclusion.Differences, conclusion.Rest) {
			b.WriteString(wrap("  ", "    ", sentence, width))
		}
		b.WriteString("\n")
	}
	if len(others) > 0 {
		b.WriteString(layOut(others, width) + "\n")
	}
	b.WriteString(c.table(width) + "\n")
	b.WriteString(wrap("", "", c.legend(), width))
	return b.String()
}

// table returns the table as text. If the names of the variants make it too wide, it numbers them. If it is still
// too wide, it continues below with the next columns, each time beside the first.
func (c Comparison) table(width int) string {
	cells := [][]string{c.head(c.name)}
	for _, l := range c.lines() {
		cells = append(cells, l.cells)
	}
	if text := align(cells); widthOf(text) <= width {
		return text
	}
	var key strings.Builder
	for i := range c.columns {
		key.WriteString(wrap(number(i)+": ", "  ", c.name(i), width))
	}
	cells[0] = c.head(number)
	parts := []string{key.String()}
	const fixed = 2 // the labels and the first variant
	for from := fixed; from < len(cells[0]); {
		part := func(to int) string {
			var selected [][]string
			for _, l := range cells {
				selected = append(selected, slices.Concat(l[:fixed], l[from:to]))
			}
			return align(selected)
		}
		to := from + 1
		for to < len(cells[0]) && widthOf(part(to+1)) <= width {
			to++
		}
		parts = append(parts, part(to))
		from = to
	}
	return strings.Join(parts, "\n")
}

// widthOf returns the number of characters in the longest line of a text.
func widthOf(text string) int {
	width := 0
	for l := range strings.SplitSeq(text, "\n") {
		width = max(width, utf8.RuneCountInString(l))
	}
	return width
}

// wrap returns a text as lines of at most width characters. The first begins with prefix, the others with indent.
func wrap(prefix, indent, text string, width int) string {
	var b strings.Builder
	words := strings.Split(text, " ")
	current := prefix + words[0]
	for _, word := range words[1:] {
		if utf8.RuneCountInString(current+" "+word) <= width {
			current += " " + word
			continue
		}
		b.WriteString(current + "\n")
		current = indent + word
	}
	return b.String() + current + "\n"
}

// caveats says how many of the runs have the measure unless all do, and how many have only a lower bound.
func (s sample) caveats(runs int) string {
	var parts []string
	if len(s) < runs {
		parts = append(parts, fmt.Sprintf("%d of %d runs", len(s), runs))
	}
	if n := s.lowerBounds(); n > 0 {
		parts = append(parts, fmt.Sprintf("≥ in %d", n))
	}
	if len(parts) == 0 {
		return ""
	}
	return "(" + strings.Join(parts, ", ") + ")"
}

// align returns cells as lines with aligned columns.
func align(cells [][]string) string {
	var padded, trimmed strings.Builder
	table := tabwriter.NewWriter(&padded, 0, 0, 2, ' ', 0)
	for _, line := range cells {
		fmt.Fprintln(table, strings.Join(line, "\t"))
	}
	_ = table.Flush() // a strings.Builder does not fail
	for line := range strings.Lines(padded.String()) {
		fmt.Fprintln(&trimmed, strings.TrimRight(line, " \n"))
	}
	return trimmed.String()
}
