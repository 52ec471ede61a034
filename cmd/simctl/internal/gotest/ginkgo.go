package gotest

import (
	"path"
	"regexp"
	"strings"
)

// Ginkgo runs all its specs in one test, which fails only after the last, and without a message.
var (
	specFailed  = regexp.MustCompile(`^(\x1b\[[\d;]*m)*• \[(FAILED|PANICKED|TIMEDOUT)\]`)
	specMessage = regexp.MustCompile(`(?m)^  \[(?:FAILED|PANICKED|TIMEDOUT)\] ((?:.+\n)+?)  In \[.*\] at: (\S+)`)
	color       = regexp.MustCompile(`\x1b\[[\d;]*m`)
)

// describeSpec returns a message for the lines with which Ginkgo reports a failed spec.
func describeSpec(lines []string) string {
	m := specMessage.FindStringSubmatch(color.ReplaceAllString(strings.Join(lines, "\n"), ""))
	if m == nil {
		return "a spec failed"
	}
	return oneLine([]string{path.Base(m[2]) + ":", m[1]})
}
