package harness

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"tribune/internal/text"
	"tribune/linearizability"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// readEvents returns the events of a recording that a replay prints: process events (such as start, pause and exit),
// faults, log lines, operations, violations, disk errors and short reads.
func readEvents(recording []byte) ([]trace.Event, error) {
	if len(recording) == 0 {
		return nil, nil
	}
	var all []trace.Event
	for events := trace.NewReader(bytes.NewReader(recording)); ; {
		e, err := events.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return all, err
		}
		if slices.Contains([]trace.Kind{trace.Life, trace.Fault, trace.Log, trace.Op, trace.Check, trace.DiskFail, trace.NetShortRead}, e.Kind) {
			all = append(all, e)
		}
	}
}

// writeEvents writes the events that readEvents returns, one per line; if brief is set, only the relevant ones.
func (r Result) writeEvents(recording []byte, brief bool, w io.Writer) error {
	events, err := readEvents(recording) // the events before an error are printed, too
	events = slices.DeleteFunc(events, r.endsPermanentFault)
	total := len(events)
	if brief {
		events = r.relevant(events)
	}
	var b strings.Builder
	for _, e := range events {
		fmt.Fprintln(&b, text.Shorten(trace.Format(e)))
	}
	if len(events) < total {
		fmt.Fprintf(&b, "(%d of %d events; -%s prints all operations and log lines)\n", len(events), total, allFlag)
	}
	_, werr := io.WriteString(w, b.String())
	return errors.Join(err, werr)
}

// endsPermanentFault reports whether an event calls a fault over whose change remains, such as a jump of a clock.
func (r Result) endsPermanentFault(e trace.Event) bool {
	return e.Kind == trace.Fault && slices.ContainsFunc(r.Faults, func(f nemesis.FaultRecord) bool {
		return f.IsPermanent() && f.EndsWith(e)
	})
}

// Limits of the events that a brief replay prints.
const (
	maxPerNode = 12 // process events and disk errors of one node; and its changes of role
	maxContext = 10 // log lines before the problem, or during its operations; and operations if the problem names none
)

// relevant selects the events that explain a run: faults, violations, the first process events, disk errors and role lines of
// each node, the last log lines before the problem, and the operations that it names, or else the last ones before it.
// It also selects the calls that the last kills before the problem interrupted, and what a node logged while it served a named
// operation: the cause may lie in the earlier of two.
// Process events and disk errors of clients, or at the end of the run, are left out, except for panics.
func (r Result) relevant(events []trace.Event) []trace.Event {
	type opEvent struct {
		client string
		at     time.Duration
	}
	named := map[opEvent]bool{}
	var namedOps []linearizability.Op
	for _, a := range r.shownAnomalies() {
		for _, id := range a.Ops {
			o := r.History[id]
			namedOps = append(namedOps, o)
			named[opEvent{clientName(o.Client), o.Call}] = true
			named[opEvent{clientName(o.Client), o.Return}] = true
		}
	}
	interrupted := map[opEvent]bool{}
	for _, k := range r.relevantKills() {
		for _, id := range k.Ops {
			interrupted[opEvent{clientName(r.History[id].Client), r.History[id].Call}] = r.Problem != ""
		}
	}
	keep := make([]bool, len(events))
	counts := map[string]int{} // by node
	roleChanges := map[string]int{}
	servingLines := 0
	for i, e := range events {
		switch e.Kind {
		case trace.Fault, trace.Check:
			keep[i] = true
		case trace.Life, trace.DiskFail:
			counts[e.Node]++
			routine := isClient(e.Node) || e.At == r.Virtual // the end of the run kills all processes
			keep[i] = counts[e.Node] <= maxPerNode && (!routine || strings.HasPrefix(e.Text, panicPrefix))
		case trace.Op:
			keep[i] = named[opEvent{e.Node, e.At}] || interrupted[opEvent{e.Node, e.At}]
		case trace.Log:
			isServing := func(o linearizability.Op) bool { return o.ServedBy == e.Node && o.Call <= e.At && e.At <= o.Return }
			if servingLines < maxContext && slices.ContainsFunc(namedOps, isServing) {
				keep[i] = true
				servingLines++
			}
			if r.isRoleLine(e) && roleChanges[e.Node] < maxPerNode {
				keep[i] = true
				roleChanges[e.Node]++
			}
		}
	}
	if r.Problem != "" || r.noVerdict {
		remaining := map[trace.Kind]int{trace.Log: maxContext, trace.NetShortRead: maxShortReads}
		if len(named) == 0 {
			remaining[trace.Op] = maxContext
		}
		ofAgents := map[trace.Kind]int{trace.Log: maxContext} // or their many lines would displace the application's
		at, known := r.problemTime()
		for i, e := range slices.Backward(events) {
			budget := remaining
			if slices.Contains(r.agents, e.Node) {
				budget = ofAgents
			}
			if budget[e.Kind] > 0 && (!known || e.At <= at) {
				budget[e.Kind]--
				keep[i] = true
			}
		}
	}
	var kept []trace.Event
	for i, e := range events {
		if keep[i] {
			kept = append(kept, e)
		}
	}
	return kept
}

// isRoleLine reports whether a line of a log is one of System.RoleLines. Tribune's agents may log similar lines.
func (r Result) isRoleLine(e trace.Event) bool {
	matches := func(line *regexp.Regexp) bool { return line.MatchString(e.Text) }
	return !slices.Contains(r.agents, e.Node) && slices.ContainsFunc(r.roleLines, matches)
}

// problemTime returns the time at which the problem appeared. known is false if the problem identifies no time.
func (r Result) problemTime() (at time.Duration, known bool) {
	switch {
	case r.reported.finding.Kind != "":
		return time.Duration(r.reported.finding.At), true
	case len(r.Anomalies) > 0:
		at = r.Anomalies[0].At
		for _, id := range r.Anomalies[0].Ops {
			at = max(at, r.History[id].Return)
		}
	}
	return at, at > 0
}
