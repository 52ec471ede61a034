package compare

import (
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tribune/evaluate/paper"
	"tribune/scenarios/spec/measure"
)

// Write is like Comparison.Write. It also writes the figures of the table as CSV and JSON.
func (g Grid) Write(dir, command string, remarks []string) error {
	summary, err := g.summary(remarks)
	if err != nil {
		return err
	}
	report := paper.Report{Title: "Single failures", Abstract: summary, Command: command}
	if !g.ofFailures {
		report.Title = "Comparison of variants"
	}
	runs, summaries := Comparison{}.runRecords(), Comparison{}.summaryRecords() // the heads
	for i, r := range g.rows {
		c, _ := New(r.runs())
		runs = append(runs, c.runRecords()[1:]...)
		summaries = append(summaries, c.summaryRecords()[1:]...)
		if !g.ofFailures {
			report.Sections = append(report.Sections, c.section(fmt.Sprint("row-", i+1), r.name, c.differs))
		}
	}
	if err := writeReport(dir, report, runs, summaries); err != nil {
		return err
	}
	return g.writeData(dir)
}

// A record is a figure for other programs.
type record struct {
	Row          string       `json:"row"`
	Column       string       `json:"column"`
	Release      string       `json:"release"` // the revision, or "" for this build
	Measure      measure.Name `json:"measure"`
	Zone         string       `json:"zone"`
	Unit         measure.Unit `json:"unit"`
	Value        float64      `json:"value"`
	AtLeast      bool         `json:"at_least"`
	OverLimit    bool         `json:"over_limit"`
	Verdict      verdict      `json:"verdict"`
	FailedChecks string       `json:"failed_checks"` // of all runs of the cell on that release
	Seed         uint64       `json:"seed,string"`
	Replay       string       `json:"replay"`
}

func (g Grid) records() []record {
	all := []record{}
	for _, r := range g.rows {
		for column, c := range r.cells {
			releases, runs := []string{""}, []Column{c.Current}
			if g.revision != "" {
				releases, runs = []string{g.revision, ""}, c.columns()
			}
			for _, q := range g.quantities {
				d, _ := measure.Lookup(q.name)
				for i, f := range g.figures(r, column, q) {
					if !f.measured {
						continue
					}
					all = append(all, record{
						Row: r.name, Column: c.Column, Release: releases[i], Measure: q.name, Zone: q.zone, Unit: d.Unit,
						Value: f.Amount, AtLeast: f.AtLeast, OverLimit: f.overLimit, Verdict: f.verdict,
						FailedChecks: runs[i].Failures(), Seed: f.run.Seed, Replay: f.run.Replay,
					})
				}
			}
		}
	}
	return all
}

func (g Grid) writeData(dir string) error {
	records := g.records()
	lines := [][]string{{
		"row", "column", "release", "measure", "zone", "unit", "value", "at_least", "over_limit", "verdict", "failed_checks",
		"seed", "replay",
	}}
	for _, r := range records {
		lines = append(lines, fields(r.Row, r.Column, r.Release, r.Measure, r.Zone, r.Unit, r.Value, r.AtLeast, r.OverLimit,
			r.Verdict, r.FailedChecks, r.Seed, r.Replay))
	}
	text, err := json.MarshalIndent(records, "", "\t")
	if err != nil {
		return err
	}
	return errors.Join(
		writeCSV(filepath.Join(dir, "table.csv"), lines),
		os.WriteFile(filepath.Join(dir, "table.json"), append(text, '\n'), 0o644),
	)
}

// gridPage is the data of grid.html.
type gridPage struct {
	Headline, Legend string
	OK               bool
	Parts, Titles    []heading
	Key              string
	Heads            []heading // empty if there is only one column
	Rows             []pageRow
	Replays          []replay
	Remarks          []remark
}

type heading struct {
	Text    string
	Span    int
	IsFirst bool // of its quantity
}

type pageRow struct {
	Name   string
	Cells  []pageCell
	Checks []link
}

type pageCell struct {
	Figures []link
	IsFirst bool // of its quantity
}

// A link leads to a replay, unless Replay is 0.
type link struct {
	Text, Class, Title string
	Replay             int // its ID
}

type replay struct {
	ID            int
	Name, Command string
}

// replayOf returns the ID of a run's replay, which it adds if need be.
func (p *gridPage) replayOf(name string, run Run) int {
	i := slices.IndexFunc(p.Replays, func(r replay) bool { return r.Command == run.Replay })
	if i < 0 {
		i = len(p.Replays)
		p.Replays = append(p.Replays, replay{i + 1, fmt.Sprintf("%s, seed %d", name, run.Seed), run.Replay})
	}
	return p.Replays[i].ID
}

// summary returns the beginning of the page.
func (g Grid) summary(remarks []string) (template.HTML, error) {
	t, err := template.ParseFS(templates, "grid.html", "remarks.html")
	if err != nil {
		return "", err
	}
	p := gridPage{Headline: g.headline(), Legend: g.legend(), OK: g.OK()}
	p.Remarks = slices.Concat(parseRemarks(append(g.remarks(), remarks...)))
	g.addHeadings(&p)
	for _, r := range g.rows {
		g.addRow(&p, r)
	}
	var b strings.Builder
	err = t.Execute(&b, p)
	return template.HTML(b.String()), err
}

func (g Grid) addHeadings(p *gridPage) {
	for i, q := range g.quantities {
		if i == 0 || g.part(q) != g.part(g.quantities[i-1]) {
			p.Parts = append(p.Parts, heading{Text: g.part(q)})
		}
		p.Parts[len(p.Parts)-1].Span += len(g.columns)
		first, second := g.title(q)
		p.Titles = append(p.Titles, heading{Text: first + " " + second, Span: len(g.columns)})
		if len(g.columns) == 1 {
			continue
		}
		var heads []string
		p.Key, heads = g.heads()
		for column, head := range heads {
			p.Heads = append(p.Heads, heading{Text: head, IsFirst: column == 0})
		}
	}
}

func (g Grid) addRow(p *gridPage, r gridRow) {
	line := pageRow{Name: r.name}
	for _, q := range g.quantities {
		for column, c := range r.cells {
			cell := pageCell{IsFirst: column == 0}
			for _, f := range g.figures(r, column, q) {
				l := link{Text: f.number() + f.marks()}
				if f.measured {
					l.Class = f.colour()
					l.Title = f.Name.In(f.Zone) + ": " + f.String()
					l.Replay = p.replayOf(c.Name, f.run)
				}
				cell.Figures = append(cell.Figures, l)
			}
			line.Cells = append(line.Cells, cell)
		}
	}
	checks, runs := r.failedChecks()
	for i, check := range checks {
		line.Checks = append(line.Checks, link{Text: "FAILS " + check, Class: "over", Replay: p.replayOf(r.name, runs[i])})
	}
	p.Rows = append(p.Rows, line)
}

// colour returns the class of a figure: over its limit, or by how much applications would notice it.
func (f figure) colour() string {
	if f.overLimit {
		return "over"
	}
	d, _ := measure.Lookup(f.Name)
	thresholds := map[measure.Unit][]float64{
		measure.Seconds:  {0.5, 3, 10},
		measure.Fraction: {0.001, 0.05, 0.2},
		measure.Count:    {1, 1, 3},
	}
	level := 0
	for _, threshold := range thresholds[d.Unit] {
		if f.Amount >= threshold {
			level++
		}
	}
	return fmt.Sprint("level", level)
}
