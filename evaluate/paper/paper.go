// Package paper writes measurements as a page that reads like the evaluation section of a paper:
// figures, method, claims with verdicts, tables and limitations. The page is one self-contained HTML file;
// each figure is also an SVG file and each table a CSV file.
//
//   - paper.go, page.html: the page; figure.go, axes.go, legend.go, heading.go, ratios.go, bars.go: its plots.
//   - claim.go: claims, confidence intervals, verdicts; claims.go: tables of them.
package paper

import (
	_ "embed"
	"encoding/csv"
	"fmt"
	"html/template"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Report is the content of a page.
type Report struct {
	Title    string
	Abstract template.HTML // below the title
	Command  string        // the command line that repeats the measurements
	Sections []Section
}

// Section is a part of a report about one question.
type Section struct {
	Name, Title string   // the name is used in links and file names
	Findings    []string // paragraphs: a summary of the results
	Method      []string // paragraphs: the question, how it was measured
	Claims      []Claim
	Figures     []Figure
	Tables      []Table
	Limits      []string // paragraphs: the limitations of the results
}

// Table is a table in the report. It is also saved as a CSV file.
type Table struct {
	Name, Title string
	Head        []string
	Rows        [][]string
	Note        string // below the table
	Marked      []int  // the indices of the rows to highlight
}

// IsMarked reports whether the row with an index is highlighted.
func (t Table) IsMarked(row int) bool { return slices.Contains(t.Marked, row) }

//go:embed page.html
var page string

// renderedSection is a section with its figures as images.
type renderedSection struct {
	Section
	Images []template.HTML // the SVG of each figure, indexed like Figures
	Sets   []claimSet      // the claims, grouped by kind
}

// Write writes the report into a directory: index.html, an SVG file for each figure and a CSV file for
// each table and for the claims of each section.
func (r Report) Write(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	save := func(name string, content []byte) error {
		return os.WriteFile(filepath.Join(dir, name), content, 0o644)
	}
	var sections []renderedSection
	for _, s := range r.Sections {
		rendered := renderedSection{Section: s, Sets: byKind(s.Claims)}
		for _, f := range s.Figures {
			image, err := f.SVG()
			if err != nil {
				return fmt.Errorf("figure %s: %w", f.Name, err)
			}
			if err := save(f.Name+".svg", image); err != nil {
				return err
			}
			rendered.Images = append(rendered.Images, inline(image))
		}
		tables := s.Tables
		if len(s.Claims) > 0 {
			tables = append([]Table{s.claimTable()}, tables...)
		}
		for _, t := range tables {
			var b strings.Builder
			if err := csv.NewWriter(&b).WriteAll(append([][]string{t.Head}, t.Rows...)); err != nil {
				return fmt.Errorf("table %s: %w", t.Name, err)
			}
			if err := save(t.Name+".csv", []byte(b.String())); err != nil {
				return err
			}
		}
		sections = append(sections, rendered)
	}
	t, err := template.New("page").Parse(page)
	if err != nil {
		return err
	}
	var b strings.Builder
	data := struct {
		Report   Report
		Sections []renderedSection
		Totals   []claimSet
	}{r, sections, r.claimsByKind()}
	if err := t.Execute(&b, data); err != nil {
		return err
	}
	return save("index.html", []byte(b.String()))
}

// inline returns an SVG file without its XML prolog, for embedding in a page.
func inline(image []byte) template.HTML {
	text := string(image)
	return template.HTML(text[max(strings.Index(text, "<svg"), 0):])
}
