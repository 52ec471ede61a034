package interleaving

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"tribune/sim/detrt"
)

// An Explanation is the smallest interleaving that was found to fail.
type Explanation struct {
	Test        string
	Seed        uint64
	Preemptions int              // of the seed, with its delays
	Script      []detrt.Decision // those of its decisions that are left
	Unfinished  bool             // the time has run out
	Causes      []string         // what else the failure depends on
	Turns       []Turn
	Failure     []string // lines
	Command     string   // opens it in the debugger
}

// Headline says what is left of the seed's decisions.
func (e *Explanation) Headline() string {
	n := Preemptions(e.Script)
	text := fmt.Sprintf("%s fails with %d of the seed's %s", e.Test, n, count(e.Preemptions, "preemption"))
	if n == 0 {
		text = e.Test + " fails without any preemption"
	}
	if others := len(e.Script) - n; others > 0 {
		text += fmt.Sprintf(", given %s out of order", count(others, "turn"))
	}
	return text
}

// Notes returns sentences about the other causes, and about the search.
func (e *Explanation) Notes() (notes []string) {
	for i, cause := range e.Causes {
		if i == 0 && len(e.Script) == 0 {
			notes = append(notes, "It depends on "+cause+".")
		} else {
			notes = append(notes, "It also depends on "+cause+".")
		}
	}
	if e.Unfinished {
		notes = append(notes, "The search has run out of time. Another seed that fails may have a simpler explanation.")
	} else if len(e.Script)+len(e.Causes) == 0 {
		notes = append(notes, "Goroutines run in the order in which they become runnable. "+
			"No select, map, random number or time was found to matter.")
	}
	return notes
}

const actionsPerLine = 3

// String returns the lines for a terminal.
func (e *Explanation) String() string {
	const maxTurns = 8
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	introduced := map[uint64]bool{}
	for i, t := range e.excerpt(maxTurns, actionsPerLine) {
		if t.Skipped > 0 && i > 0 {
			_, _ = fmt.Fprintf(w, "  ...\t%s\n", count(t.Skipped, "turn"))
		}
		g := t.Goroutine
		if introduced[g.ID] {
			g.Origin = detrt.Site{}
		}
		introduced[g.ID] = true
		_, _ = fmt.Fprintf(w, "  %v\t%s\n", g, t.describe(t.Actions))
	}
	_ = w.Flush() // a Builder never fails
	return e.Headline() + ":\n" + b.String() + strings.Join(slices.Concat(e.Failure, e.Notes()), "\n")
}

// String describes the turn in one line.
func (t Turn) String() string {
	return fmt.Sprint(t.Goroutine, ": ", t.describe(shorten(t.Actions, nil, actionsPerLine)))
}

func (t Turn) describe(actions []Action) string {
	var parts []string
	if t.Overtakes != 0 {
		parts = append(parts, fmt.Sprint("overtakes goroutine ", t.Overtakes))
	}
	for _, a := range actions {
		parts = append(parts, a.String())
	}
	switch text := strings.Join(parts, "; "); {
	case t.Stop != nil && text == "":
		return t.Stop.String()
	case t.Stop != nil:
		return text + ", then " + t.Stop.String()
	case t.Waits:
		return text + ", and waits"
	default:
		return text
	}
}

func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}
