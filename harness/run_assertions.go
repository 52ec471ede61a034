package harness

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"path"
	"strings"

	"tribune/internal/text"
	"tribune/sim/kernel"
	"tribune/sim/trace"
)

// Outside Antithesis, its Go SDK writes a line of JSON to a file when an assertion first holds in a process, and when
// it first fails. That file is the output of the process here, so it neither takes space on the disk nor suffers its faults.

// assertionOutput is the entry of the environment that makes the SDK report. Every process gets it, since a test binary
// does not list its modules.
const assertionOutput = "ANTITHESIS_SDK_LOCAL_OUTPUT=" + kernel.OutputFile

// assertion is the SDK's report of an assertion.
type assertion struct {
	Message   string
	Display   string `json:"display_type"`
	Hit       bool   // false: the assertion is only declared
	Condition bool
	Details   json.RawMessage
	Location  struct {
		File string
		Line int `json:"begin_line"`
	}
}

// assertionProblem begins the kind of the problem of an assertion that fails.
const assertionProblem = KindAssertionFails + ": "

// observeAssertions turns the assertions that must always hold into invariants, and the others into goals.
func (r *run) observeAssertions() {
	r.result.Goals = map[string]bool{}
	r.world.Observe(slog.LevelInfo, func(e trace.Event) {
		if e.Kind != trace.Log || !strings.HasPrefix(e.Text, `{"antithesis_assert":`) {
			return
		}
		// An observer must not record events, and decoding takes locks that the program may hold.
		r.world.After(0, func() {
			r.world.Go(func() { r.recordAssertion(e.Node, e.Text) })
		})
	})
}

// recordAssertion records a line of the SDK's output.
func (r *run) recordAssertion(node, line string) {
	var report struct {
		Assertion assertion `json:"antithesis_assert"`
	}
	if json.Unmarshal([]byte(line), &report) != nil {
		return // it stays a line of the log
	}
	switch a := report.Assertion; {
	case strings.Contains(a.Message, "compiled with CGO enabled") && a.Location.File == "":
		// The SDK's own assertion about the build matters only within Antithesis.
	case a.Display == "Sometimes" || a.Display == "Reachable":
		r.result.Goals[a.Message] = r.result.Goals[a.Message] || a.Hit && a.Condition
	case a.Hit && !a.Condition: // Always, AlwaysOrUnreachable or Unreachable
		where := fmt.Sprintf("on %s at %s:%d", node, path.Base(a.Location.File), a.Location.Line)
		if details := string(a.Details); details != "" && details != "null" {
			where += ", with " + text.Shorten(details)
		}
		r.world.Violate(assertionProblem+a.Message, "%s", where)
	}
}
