package rtt

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"tribune/sim/casefile"
)

// The parts of the patterns below.
const (
	smallUnits = `(?i:[mµμ]s|[mu]secs?|(?:milli|micro|nano)seconds?)` // these words mean nothing else
	otherUnits = `(?i:ns|secs?|seconds)`                              // also names, and the units of other things
	shortUnits = `us|s`                                               // also parts of words, as in "us-east" and "Bob's"
	anyUnit    = `(` + smallUnits + `|` + otherUnits + `|` + shortUnits + `)`
	quantity   = `(?i:\b(?:rtt|latenc(?:y|ie)|ping|round.?trip|time|delay|unit|value)s?)` // what the table holds
)

var (
	// amount matches a time such as "every 10 seconds", whose unit is not that of the table.
	amount = regexp.MustCompile(`\b\d[\d.,]* *` + anyUnit + `\b`)
	// plural matches a word such as "Zone(s)".
	plural = regexp.MustCompile(`\pL+\(s\)`)
	// hasQuantity matches a text about what the table holds.
	hasQuantity = regexp.MustCompile(quantity + `\b`)

	// possibleUnit matches a word that may be the unit of the table.
	possibleUnit = regexp.MustCompile(`(?:^|\PL)(` + smallUnits + `)(?:$|\PL)|` +
		`(?:^|[\s(\[_/])(` + otherUnits + `)(?:$|[\s)\].,:])|` +
		`(?:^|[(\[_/]|\bin |` + quantity + `:? )(` + shortUnits + `)\s*(?:$|[()\].,:])`)
	// unitOfQuantity matches a unit directly after what the table holds, as in "RTT (s)", "latency in us" and "rtt_us".
	unitOfQuantity = regexp.MustCompile(quantity + `[ _/:,(\[]+(?:are )?(?:in )?` + anyUnit + `\s*(?:$|[()\].,:])`)
	// placedUnit matches a unit that is in brackets, follows "in", or is the whole text.
	placedUnit = regexp.MustCompile(`(?:^|[(\[]|\b[iI]n )` + anyUnit + `\s*(?:$|[()\].,:])`)
	// onlyUnit matches a text that is nothing but a unit.
	onlyUnit = regexp.MustCompile(`^[(\[]?` + anyUnit + `[)\]]?$`)
	// isSmallUnit matches the words of smallUnits.
	isSmallUnit = regexp.MustCompile(`^` + smallUnits + `$`)
)

// A mention is a text in a table with a word that may be the unit of the times.
type mention struct {
	line  int
	text  string
	unit  time.Duration
	clear bool // the word can be nothing else
}

// unit returns the unit of the cells that have none. Only a clear mention sets it. Without one it is a millisecond,
// and a text that may name another unit is an error: a wrong guess would be off by a factor of 1000.
func (t table) unit() (time.Duration, error) {
	if !slices.ContainsFunc(t.rows, t.needsUnit) {
		return time.Millisecond, nil
	}
	mentions := t.mentions()
	if first := slices.IndexFunc(mentions, func(m mention) bool { return m.clear }); first >= 0 {
		unit := mentions[first].unit
		for _, m := range mentions {
			ofTimes := m.clear || t.zone(m.text) != "" && m.line == mentions[first].line
			if ofTimes && m.unit != unit {
				return 0, fmt.Errorf("line %d: %q names a second unit; use one, or write a unit in each cell", m.line, m.text)
			}
		}
		return unit, nil
	}
	for _, m := range mentions {
		if m.unit != time.Millisecond {
			return 0, fmt.Errorf("line %d: %q may name a unit or not; write the unit before the names of the zones, "+
				"as in %q, or in each cell", m.line, m.text, "RTT (ms),"+strings.Join(t.zones, ","))
		}
	}
	return time.Millisecond, nil
}

// needsUnit reports whether a row of a zone has a number without a unit.
func (t table) needsUnit(r row) bool {
	return t.label(r) >= 0 && slices.ContainsFunc(r.cells, func(cell string) bool {
		parts := cellForm.FindStringSubmatch(cell)
		return parts != nil && parts[2] == "" && t.zone(cell) == ""
	})
}

// mentions returns the mentions of units in all rows.
func (t table) mentions() []mention {
	var all []mention
	for i, r := range t.rows {
		switch {
		case t.isHeader(r):
			all = append(all, t.headerMentions(r, t.rows[i+1:])...)
		case t.label(r) < 0 && t.hasTimes(r) && t.separator != ' ':
			all = append(all, t.otherMentions(r.line, r.cells...)...)
		case t.separator == ' ' && !t.needsUnit(r):
			all = append(all, t.mentionsIn(r.line, strings.Join(r.cells, " "))...) // the cells are the words of a title
		default:
			all = append(all, t.mentionsIn(r.line, r.cells...)...)
		}
	}
	return all
}

// headerMentions returns the mentions in a header. A unit is clear in the corner, and in the headings of all zones.
func (t table) headerMentions(header row, below []row) []mention {
	corner := 0 // the column with the names of the rows
	if i := slices.IndexFunc(below, t.needsUnit); i >= 0 {
		corner = t.label(below[i])
	}
	var all, ofZones []mention
	zones := 0
	for column, cell := range header.cells {
		switch {
		case t.zone(cell) != "":
			zones++
			ofZones = append(ofZones, t.mentionsIn(header.line, cell)...)
		case column <= corner:
			for _, m := range t.mentionsIn(header.line, cell) {
				m.clear = m.clear || onlyUnit.MatchString(cell)
				all = append(all, m)
			}
		default:
			all = append(all, t.otherMentions(header.line, cell)...)
		}
	}
	for _, m := range ofZones {
		m.clear = m.clear || len(ofZones) == zones
		all = append(all, m)
	}
	return all
}

// otherMentions returns the mentions in rows and columns that are not those of the zones. None is clear, since a
// unit there may be that of another quantity, as in "Duration (seconds),60". A single word, such as "us", is the name
// of a further zone, unless it can only be a unit.
func (t table) otherMentions(line int, cells ...string) []mention {
	var all []mention
	for _, m := range t.mentionsIn(line, cells...) {
		if m.clear || strings.ContainsAny(m.text, " ([") {
			m.clear = false
			all = append(all, m)
		}
	}
	return all
}

// mentionsIn returns a mention for each text that has one.
func (t table) mentionsIn(line int, texts ...string) []mention {
	var all []mention
	for _, text := range texts {
		if slices.Contains(t.zones, asName(text)) {
			continue
		}
		word, clear := t.unitWord(text)
		if unit, err := casefile.ParseDuration("1" + word); word != "" && err == nil {
			all = append(all, mention{line, text, unit, clear})
		}
	}
	return all
}

// unitWord returns the word of a text that may be a unit, or "". It reports whether the word is clearly one.
func (t table) unitWord(text string) (word string, clear bool) {
	text = strings.NewReplacer("（", " (", "）", ")", "\u00a0", " ", "*", "", "`", "").Replace(text)
	text = amount.ReplaceAllString(text, "")
	if word := plural.FindString(text); hasQuantity.MatchString(word) {
		return "s", false // "Time(s)" may be a plural or seconds
	}
	text = plural.ReplaceAllString(text, "")
	if found := unitOfQuantity.FindStringSubmatch(text); found != nil {
		// "RTT (us)" is clear even if there is a zone us, but "RTT in us" is not.
		mayBeZone := slices.Contains(t.zones, asName(found[1])) && !strings.ContainsAny(found[0], "([")
		return found[1], !mayBeZone
	}
	if found := placedUnit.FindStringSubmatch(text); found != nil {
		// "Timeouts in seconds" is about something else, and "Regions (us)" about a country.
		secondsOfTable := strings.EqualFold(found[1], "seconds") && hasQuantity.MatchString(text)
		return found[1], isSmallUnit.MatchString(found[1]) || secondsOfTable
	}
	if found := possibleUnit.FindStringSubmatch(text); found != nil {
		return found[1] + found[2] + found[3], false
	}
	return "", false
}
