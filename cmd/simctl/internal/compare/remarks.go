package compare

import (
	"fmt"
	"strings"
)

// A remark is a failure, a warning or a note that accompanies a comparison.
type remark struct {
	Label   string // FAILED, WARNING, NOTE, or that of a row of simctl run, such as timing
	Text    string
	Command string // may be empty
}

// parseRemarks splits texts, whose first word is a label and whose second line is a command. It returns the failures
// apart, since they come before the conclusion.
func parseRemarks(texts []string) (failures, others []remark) {
	for _, text := range texts {
		var r remark
		r.Label, text, _ = strings.Cut(text, " ")
		r.Text, r.Command, _ = strings.Cut(text, "\n")
		if r.Label == "FAILED" {
			failures = append(failures, r)
		} else {
			others = append(others, r)
		}
	}
	return failures, others
}

// Remarks lays out failures, warnings and notes like the rows of simctl run, with the failures first. The first word
// of each, such as NOTE, is its label. A second line holds a command, and is not wrapped.
func Remarks(remarks []string, width int) string {
	failures, others := parseRemarks(remarks)
	return layOut(failures, width) + layOut(others, width)
}

// abridge keeps the first few remarks with each label, so that they do not push a table off the screen.
func abridge(remarks []string) []string {
	const kept = 4
	var few, labels []string
	counts := map[string]int{}
	for _, text := range remarks {
		label, _, _ := strings.Cut(text, " ")
		counts[label]++
		switch {
		case counts[label] <= kept:
			few = append(few, text)
		case counts[label] == kept+1:
			labels = append(labels, label)
		}
	}
	for _, label := range labels {
		few = append(few, fmt.Sprintf("%s and %d more, which the page lists", label, counts[label]-kept))
	}
	return few
}

func layOut(remarks []remark, width int) string {
	var b strings.Builder
	for _, r := range remarks {
		label := fmt.Sprintf("  %-12s ", r.Label)
		indent := strings.Repeat(" ", len(label))
		b.WriteString(wrap(label, indent, r.Text, width))
		if r.Command != "" {
			b.WriteString(indent + r.Command + "\n")
		}
	}
	return b.String()
}
