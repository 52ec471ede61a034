package harness

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"tribune/harness/internal/checker"
	"tribune/internal/text"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/detrt/callstack"
	"tribune/sim/simdisk"
	"tribune/sim/trace"
)

// Kill records what a node was doing when a fault killed its process or cut its power.
type Kill struct {
	At   time.Duration
	Node string
	// Files describes the operations on files that were in progress, and the last one that had just ended. Each names the
	// functions of the program that called it.
	Files []string
	// Ops are the IDs of the clients' operations that were in progress at the node, oldest first.
	Ops []int
	// Action is the name of the operator's action that was in progress with the node as its target, or "". Its current
	// attempt had begun at ActionSince.
	Action      string
	ActionSince time.Duration
}

// fileCall is an operation of a node on a file.
type fileCall struct {
	op, name, from string
	ended          time.Duration
	callers        callstack.Stack
}

// fileActivity is what a node's current process does with its files.
type fileActivity struct {
	pending []fileCall
	last    fileCall // the last one that has ended; zero if there is none
}

// observeKills adds an entry to r.result.Kills for each kill of a node or a sidecar. It must be called before triggers
// are armed, so that it sees an operation before a fault that waits for the same one.
func (r *run) observeKills() {
	names := r.system.processes()
	nodes := make([]fileActivity, len(names))
	r.world.ObserveDisks(func(n *sim.Node, o simdisk.Operation) <-chan struct{} {
		if i := slices.Index(names, n.Name()); i >= 0 && n.Running() {
			nodes[i].observe(o, r.world.Now())
		}
		return nil
	})
	running := make([]bool, len(nodes)) // a power failure may hit a node that is down
	r.world.Observe(slog.LevelInfo, func(e trace.Event) {
		if e.Kind != trace.Life {
			return
		}
		switch i := slices.Index(names, e.Node); {
		case i < 0:
		case strings.HasPrefix(e.Text, "start "):
			nodes[i], running[i] = fileActivity{}, true
		case strings.HasPrefix(e.Text, "exit") || strings.HasPrefix(e.Text, panicPrefix):
			running[i] = false
		case running[i] && (e.Text == "kill" || e.Text == "power failure"):
			running[i] = false
			k := Kill{At: e.At, Node: e.Node, Files: nodes[i].describe(e.At)}
			if a := r.attempting; a != nil && a.target == e.Node {
				k.Action, k.ActionSince = a.name, a.since
			}
			r.result.Kills = append(r.result.Kills, k)
		}
	})
}

// observe records the beginning or the end of an operation. It runs on the goroutine that performs it.
func (a *fileActivity) observe(o simdisk.Operation, now time.Duration) {
	if !o.After {
		a.pending = append(a.pending, fileCall{op: o.Op, name: o.Name, from: o.From, callers: callstack.Capture()})
		return
	}
	if i := slices.IndexFunc(a.pending, func(c fileCall) bool { return c.op == o.Op && c.name == o.Name }); i >= 0 {
		a.last = a.pending[i]
		a.last.ended = now
		a.pending = slices.Delete(a.pending, i, i+1)
	}
}

// Limits of the description of kills.
const (
	maxKills     = 3                      // that are described, before the problem
	maxPerKill   = 4                      // operations on files, and operations of clients
	recentPeriod = 100 * time.Millisecond // before a kill, in which the end of an operation on a file matters
)

// describe returns the value of Kill.Files.
func (a *fileActivity) describe(now time.Duration) (lines []string) {
	if since := now - a.last.ended; a.last.op != "" && since <= recentPeriod {
		lines = append(lines, fmt.Sprintf("ended %v before: %v", since.Round(time.Microsecond), a.last))
	}
	for _, c := range a.pending[:min(len(a.pending), maxPerKill)] {
		lines = append(lines, fmt.Sprintf("in progress: %v", c))
	}
	return lines
}

// String describes the operation, and the innermost functions of the program that led to it.
func (c fileCall) String() string {
	text := c.op + " " + c.name
	if c.from != "" {
		text = fmt.Sprintf("%s %s to %s", c.op, c.from, c.name)
	}
	if callers := c.callers.String(); callers != "" {
		text += ", in " + callers
	}
	return text
}

// addOpsToKills sets the field Ops of r.Kills.
func (r *Result) addOpsToKills() {
	for i := range r.Kills {
		k := &r.Kills[i]
		for _, o := range r.History {
			if o.ServedBy == k.Node && o.Call <= k.At && k.At <= o.Return {
				k.Ops = append(k.Ops, o.ID)
			}
		}
		slices.SortStableFunc(k.Ops, func(a, b int) int { return cmp.Compare(r.History[a].Call, r.History[b].Call) })
	}
}

// relevantKills returns the last few kills before the problem that interrupted something.
func (r Result) relevantKills() []Kill {
	at, known := r.problemTime()
	kills := slices.DeleteFunc(slices.Clone(r.Kills), func(k Kill) bool {
		wasIdle := len(k.Files)+len(k.Ops) == 0 && k.Action == ""
		return known && k.At > at || wasIdle
	})
	return kills[max(0, len(kills)-maxKills):]
}

// describe describes the kill in several lines.
func (k Kill) describe(history []linearizability.Op) string {
	var b strings.Builder
	fmt.Fprintf(&b, "when %s was killed at %.3f s:\n", k.Node, k.At.Seconds())
	if k.Action != "" {
		fmt.Fprintf(&b, "  in progress: %s of the operator, since %.3f s\n", k.Action, k.ActionSince.Seconds())
	}
	for _, id := range k.Ops[:min(len(k.Ops), maxPerKill)] {
		o := history[id]
		request := text.Shorten(strings.TrimSpace(checker.DescribeRequest(o)))
		fmt.Fprintf(&b, "  in progress: %s of %s, since %.3f s\n", request, clientName(o.Client), o.Call.Seconds())
	}
	for _, line := range k.Files {
		fmt.Fprintf(&b, "  %s\n", line)
	}
	return b.String()
}
