package rtt

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// maxQuoted is the number of cells that a description quotes of a line or a column.
const maxQuoted = 6

// describe quotes the headings of a table, so that its author sees why they are not taken for the zones.
func (t table) describe() string {
	first := slices.IndexFunc(t.rows, func(r row) bool { return len(r.cells) > 0 })
	if first < 0 {
		return "the file is empty"
	}
	var header row
	var labels []string
	for _, r := range t.rows {
		names := slices.DeleteFunc(slices.Clone(r.cells), func(cell string) bool {
			return t.isTime(cell) || !strings.ContainsFunc(cell, unicode.IsLetter)
		})
		switch {
		case len(names) == 0:
		case !t.hasTimes(r):
			if len(labels) == 0 && len(names) >= len(header.cells) { // a title has fewer cells
				header = row{r.line, names}
			}
		case header.cells != nil:
			labels = append(labels, names[0])
		}
	}
	if len(labels) == 0 {
		r := t.rows[first]
		return fmt.Sprintf("line %d is %.100q, and no line with a name and times follows a line of headings",
			r.line, strings.Join(r.cells, string(t.separator)))
	}
	return fmt.Sprintf("line %d has the headings %s, and the lines with times begin with %s",
		header.line, t.quote(header.cells), t.quote(labels))
}

// quote lists some cells, first those that contain the name of a zone.
func (t table) quote(cells []string) string {
	var similar, others []string
	for _, cell := range cells {
		quoted := fmt.Sprintf("%.60q", cell)
		if slices.ContainsFunc(t.zones, func(zone string) bool { return strings.Contains(asName(cell), zone) }) {
			similar = append(similar, quoted)
		} else {
			others = append(others, quoted)
		}
	}
	all := slices.Concat(similar, others)
	if len(all) > maxQuoted {
		return fmt.Sprintf("%s and %d more", strings.Join(all[:maxQuoted], ", "), len(all)-maxQuoted)
	}
	return strings.Join(all, ", ")
}

// countTimes returns the number of cells that hold a time.
func (t table) countTimes() int {
	n := 0
	for _, r := range t.rows {
		for _, cell := range r.cells {
			if t.isTime(cell) {
				n++
			}
		}
	}
	return n
}
