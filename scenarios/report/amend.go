package report

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"tribune/page"
)

// Amend adds to the page and the text of a run's report the failures that only its summary has. Such a failure
// follows from other runs, so it is known only after the report was written. A run without a report needs nothing.
func Amend(s Summary) error {
	if s.OK || s.Report == "" {
		return nil
	}
	pageFile := filepath.Join(s.Report, PageFile)
	document, err := os.ReadFile(pageFile)
	if err != nil {
		return err
	}
	data, err := page.Parse(document)
	if err != nil {
		return fmt.Errorf("%s: %w", pageFile, err)
	}
	added := addFailures(&data, s.Verdicts)
	if len(added) == 0 {
		return nil
	}
	var html bytes.Buffer
	if err := page.Write(&html, data); err != nil {
		return err
	}
	return errors.Join(os.WriteFile(pageFile, html.Bytes(), 0o644), prependFailures(filepath.Join(s.Report, TextFile), added))
}

// addFailures gives a page those failed verdicts that it lacks or shows as passed, and returns them.
func addFailures(data *page.Data, verdicts []page.Verdict) (added []page.Verdict) {
	for _, v := range verdicts {
		sameCheck := func(shown page.Verdict) bool { return shown.Check == v.Check }
		i := slices.IndexFunc(data.Verdicts, sameCheck)
		isShown := i >= 0 && !data.Verdicts[i].OK
		if v.OK || isShown {
			continue
		}
		v.Findings = nil // a summary does not number operations as the page does
		data.Verdicts = append(slices.DeleteFunc(data.Verdicts, sameCheck), v)
		data.Run.OK = false
		added = append(added, v)
	}
	return added
}

func prependFailures(file string, failures []page.Verdict) error {
	old, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var b bytes.Buffer
	for _, v := range failures {
		fmt.Fprintf(&b, "FAILED after the run: %s: %s\n\n", v.Check, v.Text)
	}
	b.Write(old)
	return os.WriteFile(file, b.Bytes(), 0o644)
}
