package compare

import (
	"fmt"
	"html/template"
	"slices"
	"strings"

	"tribune/evaluate/paper"
)

// Write is like Comparison.Write. The CSV files have all trials, also those that the page leaves out.
func (r Releases) Write(dir, command string, remarks []string) error {
	report := paper.Report{Title: "This build against " + r.revision, Command: command}
	if r.Grid != nil {
		var err error
		if report.Abstract, err = r.Grid.summary(remarks); err != nil {
			return err
		}
		remarks = nil
	}
	summary, err := r.summary(remarks)
	if err != nil {
		return err
	}
	report.Abstract += summary
	for i, t := range r.shown() {
		report.Sections = append(report.Sections, t.section(fmt.Sprint("trial-", i+1)))
	}
	if err := writeReport(dir, report, r.records(Comparison.runRecords), r.records(Comparison.summaryRecords)); err != nil {
		return err
	}
	if r.Grid == nil {
		return nil
	}
	return r.Grid.writeData(dir)
}

func (r Releases) summary(remarks []string) (template.HTML, error) {
	t, err := template.ParseFS(templates, "releases.html", "remarks.html")
	if err != nil {
		return "", err
	}
	var b strings.Builder
	err = t.Execute(&b, struct {
		Headline, Legend string
		Lists            []list
		Remarks          []remark
		OK               bool
	}{r.headline(), releasesLegend(), r.lists(), slices.Concat(parseRemarks(remarks)), r.OK() && !r.Interrupted})
	return template.HTML(b.String()), err
}

// section returns the table of a trial, with a plot of each measure that differs.
func (t Trial) section(name string) paper.Section {
	suspects := t.suspects()
	isSuspect := func(r row) bool {
		return slices.ContainsFunc(suspects, func(s suspect) bool { return s.Name == r.Name })
	}
	return t.comparison().section(name, t.Name, isSuspect)
}

// records joins the records of all trials under one head, with a first column for the trial's name.
func (r Releases) records(of func(Comparison) [][]string) [][]string {
	head := of(Comparison{})[0]
	all := [][]string{slices.Insert(head, 0, "scenario")}
	for _, t := range r.trials {
		for _, record := range of(t.comparison())[1:] {
			all = append(all, slices.Insert(record, 0, t.Name))
		}
	}
	return all
}
