package compare

import (
	"fmt"
	"strings"
)

// A remark is a failure, a warning or a note that accompanies a comparison.
type remark struct {
	Label   string // FAILED, WARNING or NOTE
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
