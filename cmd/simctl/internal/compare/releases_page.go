package compare

import (
	"errors"
	"fmt"
	"html/template"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"tribune/evaluate/paper"
)

// Write is like Comparison.Write. The CSV files have all trials, also those that the page leaves out.
func (r Releases) Write(dir, command string, remarks []string) error {
	summary, err := r.summary(remarks)
	if err != nil {
		return err
	}
	report := paper.Report{Title: "This build against " + r.revision, Abstract: summary, Command: command}
	for i, t := range r.shown() {
		report.Sections = append(report.Sections, t.section(fmt.Sprint("trial-", i+1)))
	}
	if err := removeSections(dir); err != nil {
		return err
	}
	if err := report.Write(dir); err != nil {
		return err
	}
	return errors.Join(
		writeCSV(filepath.Join(dir, "runs.csv"), r.records(Comparison.runRecords)),
		writeCSV(filepath.Join(dir, "summary.csv"), r.records(Comparison.summaryRecords)),
	)
}

// removeSections removes the plots and tables of an earlier comparison, which must not pass for those of this one.
func removeSections(dir string) error {
	sectionFile := regexp.MustCompile(`^trial-\d+(-[a-z_]+\.svg|-table\.csv)$`)
	files, _ := os.ReadDir(dir) // it need not exist yet
	for _, file := range files {
		if !sectionFile.MatchString(file.Name()) {
			continue
		}
		if err := os.Remove(filepath.Join(dir, file.Name())); err != nil {
			return err
		}
	}
	return nil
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
	c := t.comparison()
	table := c.paperTable(name+"-table", fmt.Sprintf("All measures, over %d seeds", len(t.Current.Runs)))
	section := paper.Section{Name: name, Title: t.Name, Tables: []paper.Table{table}}
	suspects := t.suspects()
	for _, rows := range c.byMeasure() {
		d := rows[0].Definition
		if slices.ContainsFunc(suspects, func(s suspect) bool { return s.Name == d.Name }) {
			figure := c.figure(d, rows)
			figure.Name = name + "-" + figure.Name
			section.Figures = append(section.Figures, figure)
		}
	}
	return section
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
