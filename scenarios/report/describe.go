package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/linearizability"
	"tribune/page"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/checks"
	"tribune/scenarios/spec/measure"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload"
)

// describeCheck returns the meaning of a check, or "" for an unknown check.
func describeCheck(check string) string {
	name, _, _ := strings.Cut(check, " in ")
	if d, ok := measure.Lookup(measure.Name(name)); ok {
		return "The scenario limits " + d.Meaning + "."
	}
	c, _ := checks.Lookup(check)
	return c.Meaning
}

// Findings describes the violations behind a verdict, with their time and the IDs of their operations. It returns
// nothing if the verdict holds, and for checks such as durable, which report violations only in v.Text.
func Findings(r verdict.Result, v verdict.Verdict) []page.Finding {
	var all []page.Finding
	for _, a := range v.Anomalies {
		all = append(all, page.Finding{Kind: string(a.Kind), Text: a.Text, At: int64(a.At), Ops: slices.Clone(a.Ops),
			Truncated: a.Truncated})
	}
	switch {
	case v.Got == string(linearizability.Holds):
	case v.Check == verdict.Run:
		all = append(all, crashFinding(r, v))
	case v.Check == "invariants":
		for _, violation := range r.Violations {
			text := violation.Text
			if meaning := workload.Meaning(violation.Invariant); meaning != "" && !strings.Contains(text, "\n") {
				text += " (" + meaning + ")"
			}
			all = append(all, page.Finding{Kind: violation.Invariant,
				Text: fmt.Sprintf("at %.3f s %s", violation.At.Seconds(), text), At: int64(violation.At)})
		}
	case v.Check == verdict.ProgressCheck && v.Got == string(linearizability.Violated):
		for _, stall := range r.Progress.Stalls {
			all = append(all, page.Finding{Kind: "stall", Text: stall.String(), At: int64(stall.From)})
		}
	case v.Check == "recovery":
		all = append(all, recoveryFindings(r)...)
	case v.Check == "exclusive" && r.Lock != nil:
		for _, text := range r.Lock.Late {
			at, description, _ := strings.Cut(strings.TrimPrefix(text, "at "), " ")
			when, err := time.ParseDuration(at)
			if err != nil {
				description = text
			}
			all = append(all, page.Finding{Kind: "late write",
				Text: fmt.Sprintf("at %.3f s a write of %s; its writer believed that it still held the lock",
					when.Seconds(), description), At: int64(when)})
		}
	}
	return all
}

// limitFindings locates the worst case of a violated limit. Only the page needs that, since v.Text has the time.
func limitFindings(r verdict.Result, v verdict.Verdict) []page.Finding {
	name, zone, _ := strings.Cut(v.Check, " in ")
	if zone == measure.FirstDatacenter {
		zone = ""
	}
	worst, isMeasure := r.Measures.Get(measure.Name(name), zone)
	if !isMeasure || worst.Node == "" || v.Got != spec.Violated {
		return nil
	}
	return []page.Finding{{Kind: v.Check, Text: fmt.Sprintf("%v: %s", worst, worst.Where()), At: int64(worst.At)}}
}

// recoveryFindings lists a missed deadline, the recovery conditions that were not reached in time, and a failed final read.
func recoveryFindings(r verdict.Result) []page.Finding {
	var all []page.Finding
	if r.Overdue != "" {
		all = append(all, page.Finding{Kind: "deadline", Text: r.Overdue, At: int64(r.Virtual)})
	}
	for _, p := range r.Recovery.Parts() {
		if !p.Asked || p.OK {
			continue
		}
		if p.IsTour() {
			all = append(all, page.Finding{Kind: "tour", Text: p.Text, At: int64(cmp.Or(r.Toured.FailedAt, r.Virtual))})
			continue
		}
		text := fmt.Sprintf("the fault phase ended at %.3f s, and the cluster did not recover in time (%s)",
			r.Healed.Seconds(), p.Name)
		switch {
		case p.Text != "":
			text += ": " + p.Text
		case p.After > 0:
			text += fmt.Sprintf(": it took %v", p.After.Round(time.Millisecond))
		}
		if n := len(r.Leaders); n > 0 {
			last := r.Leaders[n-1]
			text += fmt.Sprintf("; the last leader was %s, in term %d, seen until %.3f s", last.Server, last.Term,
				last.Until.Seconds())
		}
		all = append(all, page.Finding{Kind: "no " + p.Name, Text: text, At: int64(r.Healed)})
	}
	if r.Unread != "" {
		all = append(all, page.Finding{Kind: "failed final read", Text: "after the faults ended, " + r.Unread,
			At: int64(r.Virtual)})
	}
	return all
}

func describeTxn(t linearizability.Txn) (request, response string) {
	var steps, responses []string
	for _, s := range t.Steps {
		step := string(s.Verb) + " " + s.Key
		if s.Value != "" {
			step += " = " + s.Value
		}
		if s.Index != 0 {
			step += fmt.Sprintf(" at index %d", s.Index)
		}
		steps = append(steps, step)
		if s.Found {
			responses = append(responses, fmt.Sprintf("%s = %s at index %d", s.Key, s.Seen, s.SeenAt))
		}
	}
	return strings.Join(steps, "; "), strings.Join(responses, "; ")
}

func describeLock(o linearizability.LockOp) (request, response string) {
	request = string(o.Kind)
	if o.Session != "" {
		request += " with session " + o.Session
	}
	switch {
	case o.Outcome != linearizability.OK:
	case o.Gone:
		response = "the session has ended"
	case o.Kind == linearizability.LockRead && o.Holder == "":
		response = fmt.Sprintf("nobody holds it, token %d", o.Token)
	case o.Kind == linearizability.LockRead:
		response = fmt.Sprintf("session %s holds it, token %d", o.Holder, o.Token)
	}
	return request, response
}
