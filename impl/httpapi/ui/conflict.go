package ui

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// After a conflict, a form still has the visitor's input, and saving it again undoes whatever someone else has
// changed in the meantime. So the page says what that would do to the stored version.

const (
	maxChangedLines = 400 // limits the work for a diff, and the length of the page
	contextLines    = 2   // unchanged lines that are shown before and after a change
)

// A difference is what saving would do to one field.
type difference struct {
	Field string
	Rows  []diffRow
	Note  string // about what the rows cannot show
}

// A diffRow is a line of a text, or a grant.
type diffRow struct {
	Change change
	Line   int // if it is the first row of an excerpt, its line number in the visitor's text

	// The text in three parts. If one line replaces another, Middle is the part that differs.
	Start, Middle, End string
}

// textDifferences compares two versions of a text. It returns no difference if they are equal, and otherwise one.
func textDifferences(field, stored, submitted string) []difference {
	if stored == submitted {
		return nil
	}
	d := difference{Field: field}
	edits, ok := diffTexts(visibleLines(stored), visibleLines(submitted))
	d.Rows = excerpts(edits)
	markReplacements(d.Rows)
	switch {
	case !ok:
		d.Note = fmt.Sprintf("More than %d lines differ, too many to mark. Compare the versions before you save.", maxChangedLines)
	case len(d.Rows) == 0:
		d.Note = "The versions differ only in line endings or control characters."
	case strings.Contains(stored, "\n") && strings.Contains(submitted, "\n") &&
		strings.Contains(stored, "\r\n") != strings.Contains(submitted, "\r\n"):
		d.Note = "The line endings differ too."
	}
	return []difference{d}
}

// diffTexts is diffLines for texts.
func diffTexts(a, b string) ([]edit, bool) {
	// A form may have millions of line breaks, whose list would be many times its size.
	if strings.Count(b, "\n") > strings.Count(a, "\n")+maxChangedLines {
		return nil, false
	}
	return diffLines(splitLines(a), splitLines(b), maxChangedLines)
}

func splitLines(s string) []string {
	if s == "" {
		return nil
	}
	return strings.Split(s, "\n")
}

// excerpts returns the rows for the changed lines and their context.
func excerpts(edits []edit) []diffRow {
	isChange := func(e edit) bool { return e.change != keeps }
	var rows []diffRow
	line := 1
	inExcerpt := false
	for i, e := range edits {
		nearby := edits[max(i-contextLines, 0):min(i+contextLines+1, len(edits))]
		shown := slices.ContainsFunc(nearby, isChange)
		if shown {
			row := diffRow{Change: e.change, Start: e.text}
			if !inExcerpt && len(edits) > 1+2*contextLines { // a short text needs no line numbers
				row.Line = line
			}
			rows = append(rows, row)
		}
		inExcerpt = shown
		if e.change != removes {
			line++
		}
	}
	return rows
}

// markReplacements marks what differs within each single line that replaces another. In a larger block, it is unknown
// which lines belong together.
func markReplacements(rows []diffRow) {
	changed := func(i int) bool { return i >= 0 && i < len(rows) && rows[i].Change != keeps }
	for i := 1; i < len(rows); i++ {
		replaces := rows[i-1].Change == removes && rows[i].Change == adds
		if replaces && !changed(i-2) && !changed(i+1) {
			markMiddles(&rows[i-1], &rows[i])
		}
	}
}

// markMiddles splits two rows at the start and the end that they share, since one line may be a whole JSON document.
func markMiddles(removed, added *diffRow) {
	a, b := removed.Start, added.Start
	shorter := min(len(a), len(b))

	start := 0
	for start < shorter && a[start] == b[start] {
		start++
	}
	for start < len(a) && !utf8.RuneStart(a[start]) {
		start--
	}
	end := 0
	for start+end < shorter && a[len(a)-1-end] == b[len(b)-1-end] {
		end++
	}
	for end > 0 && !utf8.RuneStart(a[len(a)-end]) {
		end--
	}

	if start+end > 0 {
		removed.split(start, end)
		added.split(start, end)
	}
}

// split divides the text in r.Start, given the lengths of the first and the last part.
func (r *diffRow) split(start, end int) {
	text := r.Start
	r.Start = text[:start]
	r.Middle = text[start : len(text)-end]
	r.End = text[len(text)-end:]
}

// valueDifferences compares two values of a key.
func valueDifferences(stored, submitted []byte) []difference {
	if isBinary(stored) {
		return []difference{{Field: "Value", Note: "Your text replaces binary data."}}
	}
	return textDifferences("Value", string(stored), string(submitted))
}

// differences compares the form with the stored version. e.Lists must be complete, for the names of the links.
func (e aclEditor) differences() []difference {
	var grants []diffRow
	for _, l := range e.Lists {
		for _, c := range l.Choices {
			if c.Change != keeps {
				grants = append(grants, diffRow{Change: c.Change, Start: string(l.Kind) + " " + visibleName(c.Name)})
			}
		}
	}
	grants = append(grants, identityChanges("service", e.Stored.ServiceIdentities, e.ServiceIdentities, formatService)...)
	grants = append(grants, identityChanges("node", e.Stored.NodeIdentities, e.NodeIdentities, formatNode)...)

	var all []difference
	if len(grants) > 0 {
		all = append(all, difference{Field: "Grants", Rows: grants})
	}
	return slices.Concat(all,
		textDifferences("Rules", e.Stored.Rules, e.Rules),
		textDifferences("Name", e.Stored.Name, e.Name),
		textDifferences("Description", e.Stored.Description, e.Description))
}

// identityChanges returns a row for each identity that only one version has. Their order means nothing.
func identityChanges[Identity any](kind string, stored, submitted []Identity, format func(Identity) string) []diffRow {
	var rows []diffRow
	addMissing := func(c change, identities, others []Identity) {
		seen := map[string]bool{}
		for _, identity := range others {
			seen[format(identity)] = true
		}
		for _, text := range formatEach(identities, format) {
			if !seen[text] {
				seen[text] = true
				rows = append(rows, diffRow{Change: c, Start: kind + " identity " + text})
			}
		}
	}
	addMissing(removes, stored, submitted)
	addMissing(adds, submitted, stored)
	return rows
}
