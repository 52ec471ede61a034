package rtt

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"tribune/sim/casefile"
)

var (
	// cellForm matches a number with a decimal point or comma, and its unit if it has one.
	cellForm = regexp.MustCompile(`^\+?((?:\d+[.,]?\d*|[.,]\d+)(?:[eE][+-]?\d+)?) *(\pL*)$`)
	// groupedForm matches a number whose point or comma could also separate thousands.
	groupedForm = regexp.MustCompile(`^[1-9]\d{0,2}[.,]\d{3}$`)
)

// row is a line of a table.
type row struct {
	line  int
	cells []string
}

// table is a CSV file, split at one separator.
type table struct {
	zones     []string
	separator rune
	rows      []row
}

// ParseCSV reads a table with zones as the headings of its columns and rows, as spreadsheets save it. It skips titles,
// notes and other zones. Times are in milliseconds, unless a cell, a heading or a title clearly has a unit.
// Cells are separated by commas, semicolons, tabs, bars or spaces, and may have decimal commas.
func ParseCSV(data []byte, zones []string) (Matrix, error) {
	text, err := casefile.Text(data)
	if err != nil {
		return nil, errors.New("it is not text in UTF-8; save the table as CSV in UTF-8")
	}
	var (
		firstErr error
		likely   table // the way to split the text that yields the most times
	)
	for _, separator := range "\t;|, " {
		t, err := split(text, separator, zones)
		if err != nil {
			continue
		}
		if likely.rows == nil || t.countTimes() > likely.countTimes() {
			likely = t
		}
		if !t.hasMatrix() {
			continue
		}
		m, err := t.matrix()
		if err == nil {
			return m, nil
		}
		firstErr = cmp.Or(firstErr, err)
	}
	if firstErr != nil {
		return nil, firstErr
	}
	return nil, fmt.Errorf("found no table of the zones: %s. It needs a line with exactly their names, such as %q, and "+
		"below it a line for each zone that begins with its name", likely.describe(), "ms,"+strings.Join(zones, ","))
}

func split(text string, separator rune, zones []string) (table, error) {
	t := table{zones: zones, separator: separator}
	r := csv.NewReader(strings.NewReader(text))
	r.Comma = separator
	r.FieldsPerRecord = -1
	r.LazyQuotes = true
	r.TrimLeadingSpace = separator != '\t' // it would swallow empty cells
	for {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) {
			return t, nil
		}
		if err != nil {
			return t, err
		}
		for i := range cells {
			cells[i] = strings.Trim(cells[i], " \t\n'‘’“”")
		}
		for len(cells) > 0 && cells[len(cells)-1] == "" {
			cells = cells[:len(cells)-1]
		}
		line, _ := r.FieldPos(0)
		t.rows = append(t.rows, row{line, cells})
	}
}

// zone returns the zone that a heading such as "East (ms)" names, or "".
func (t table) zone(cell string) string {
	if i := strings.IndexAny(cell, "(["); i >= 0 {
		cell = cell[:i]
	}
	name := asName(cell)
	if !slices.Contains(t.zones, name) {
		return ""
	}
	return name
}

// asName spells a text such as "**US East**" as the name of a zone: in lower case, with hyphens, and without the
// emphasis of Markdown.
func asName(text string) string {
	words := strings.Fields(strings.ToLower(strings.Trim(text, " *`")))
	return strings.Join(words, "-")
}

// isTime reports whether a cell holds a time, with or without a unit.
func (t table) isTime(cell string) bool {
	_, err := t.duration(cell, time.Millisecond)
	return err == nil
}

func (t table) hasTimes(r row) bool { return slices.ContainsFunc(r.cells, t.isTime) }

// isHeader reports whether a row names several zones, and has no times.
func (t table) isHeader(r row) bool {
	named := 0
	for _, cell := range r.cells {
		if t.zone(cell) != "" {
			named++
		} else if t.isTime(cell) {
			return false
		}
	}
	return named >= 2
}

// label returns the column with the zone of a row of times; -1 for any other row.
func (t table) label(r row) int {
	if t.isHeader(r) {
		return -1
	}
	return slices.IndexFunc(r.cells, func(cell string) bool { return t.zone(cell) != "" })
}

// hasMatrix reports whether a row of times follows a header.
func (t table) hasMatrix() bool {
	header := slices.IndexFunc(t.rows, t.isHeader)
	return header >= 0 && slices.ContainsFunc(t.rows[header:], func(r row) bool { return t.label(r) >= 0 })
}

func (t table) matrix() (Matrix, error) {
	unit, err := t.unit()
	if err != nil {
		return nil, err
	}
	m := Matrix{}
	var header []string
	for _, r := range t.rows {
		if t.isHeader(r) {
			header = r.cells
		} else if header != nil && t.label(r) >= 0 {
			if err := t.readRow(m, header, r, unit); err != nil {
				return nil, fmt.Errorf("line %d: %w", r.line, err)
			}
		}
	}
	if err := cmp.Or(m.covers(t.zones), t.checkDiagonal(m)); err != nil {
		return nil, fmt.Errorf("%w; %s", err, t.describe())
	}
	return m, nil
}

// checkDiagonal requires a time within every zone or none. A single gap is the only sign of a misspelled heading in a
// full table, since the other triangle has the remaining times.
func (t table) checkDiagonal(m Matrix) error {
	lacking := slices.DeleteFunc(slices.Clone(t.zones), func(zone string) bool { return m.Between(zone, zone) > 0 })
	if len(lacking) == 0 || len(lacking) == len(t.zones) {
		return nil
	}
	return fmt.Errorf("there is no time from %[1]s to %[1]s, although other zones have their own; check that cell, "+
		"and the names of its line and column", lacking[0])
}

func (t table) readRow(m Matrix, header []string, r row, unit time.Duration) error {
	label := t.label(r)
	if label == 0 && t.zone(header[0]) != "" { // the header has no corner
		header = slices.Concat([]string{""}, header)
	}
	if len(r.cells) > len(header) {
		return fmt.Errorf("it has %d cells, but the header has %d; a decimal comma needs quotation marks, or "+
			"semicolons between the cells", len(r.cells), len(header))
	}
	from := t.zone(r.cells[label])
	for column, cell := range r.cells {
		to := t.zone(header[column])
		if to == "" || isBlank(cell) {
			continue
		}
		d, err := t.duration(cell, unit)
		if err == nil {
			err = m.set(from, to, d)
		}
		if err != nil {
			return fmt.Errorf("%s to %s: %w", from, to, err)
		}
	}
	return nil
}

func isBlank(cell string) bool {
	return slices.Contains([]string{"", "-", "--", "–", "—", "x", "n/a", "na", "#n/a", "nan", "null"}, strings.ToLower(cell))
}

// duration reads a cell. unit applies if the cell has none.
func (t table) duration(cell string, unit time.Duration) (time.Duration, error) {
	errNoTime := fmt.Errorf("%q is not a time such as 1.5, 1,5 or 1.5 ms", cell)
	parts := cellForm.FindStringSubmatch(cell)
	if parts == nil {
		return 0, errNoTime
	}
	digits := parts[1]
	number, err := strconv.ParseFloat(strings.Replace(digits, ",", ".", 1), 64)
	if err == nil && parts[2] != "" {
		unit, err = casefile.ParseDuration("1" + parts[2])
	}
	if err != nil {
		return 0, errNoTime
	}
	// Thousands are likely in small units. And a locale with decimal commas does not separate cells by commas.
	mayGroup := unit < time.Millisecond || t.separator == ',' && strings.Contains(digits, ",")
	if mayGroup && groupedForm.MatchString(digits) {
		return 0, fmt.Errorf("%q may have decimals or thousands; write thousands without a separator, or another "+
			"number of decimals", cell)
	}
	nanoseconds := math.Round(number * float64(unit))
	if nanoseconds > float64(maxRoundTrip) {
		return 0, fmt.Errorf("%q is more than %v", cell, maxRoundTrip)
	}
	return time.Duration(nanoseconds), nil
}
