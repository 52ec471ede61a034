package harness

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"tribune/linearizability"
	"tribune/page"
	"tribune/sim/casefile"
	"tribune/sim/likelihood"
	"tribune/sim/nemesis"
)

// writePage writes the run's timeline as a self-contained HTML page. file is the name of the case file in the
// replay commands that the page shows.
func (r Result) writePage(s System, file string, recording []byte, w io.Writer) error {
	processes := s.processes()
	p := page.Run{
		Plan:  s.topology().Plan(r.Case.injections(s), r.Case.end()) + nemesis.DescribeBranches(r.Case.Branches),
		Facts: r.facts(), Settings: string(casefile.Write(r.Case, Case{}, "")), Picture: r.verdict.Visualization(),
		Role: func(node string) string {
			if slices.Contains(processes, node) {
				return "server"
			}
			return "client"
		},
	}
	traceFile := strings.TrimSuffix(file, ".yaml") + ".trace"
	p.Replay = []page.Command{
		{Line: replayCommand(file), About: "run it again, and print its events"},
		{Line: replayCommand(file) + " -" + traceFlag + " " + traceFile, About: "write all events to a file, " +
			"including packets and disk writes"},
		{Line: replayCommand(file) + " -" + debugFlag + " 'goto 0s; nodes'", About: "inspect its nodes at any moment; help " +
			"lists the commands"},
		{Line: "simctl trace " + traceFile, About: "print the events of that file; -node, -kind, -from and -to " +
			"filter them, -json prints JSON Lines"},
	}
	if p.Likelihood = r.Likelihood; r.Problem != "" && len(r.Likelihood) == 0 {
		p.Replay = append(p.Replay, page.Command{
			Line:  fmt.Sprintf("%s -%s %d", replayCommand(file), likelihoodFlag, likelihood.DefaultFutures),
			About: "show how likely the problem was over time, to see when the run went wrong; takes many runs",
		})
	}
	for _, o := range r.detailedHistory() {
		op := page.OfKey(clientName(o.Client), o.Op)
		if len(o.Steps) > 0 { // they include the responses
			op.What, op.Answer = o.Seen, ""
		}
		p.Ops = append(p.Ops, op)
	}
	for _, f := range r.Faults {
		p.Faults = append(p.Faults, page.Injection{At: f.At, Until: f.Until, Kind: f.Kind, Nodes: f.Nodes,
			Sides: s.withSidecars(f.Sides), Text: f.Description(), Class: s.topology().ClassOf(f.Kind)})
	}
	for _, node := range s.processes() {
		if offset := r.Case.clock(s.machineOf(node)).Skew; offset != 0 {
			p.Clocks = append(p.Clocks, page.Start{Node: node, Offset: offset, Rate: 1})
		}
	}
	for _, iv := range r.Roles {
		p.Reigns = append(p.Reigns, page.Lead{Node: iv.Node, Role: iv.Role, At: iv.At, Until: iv.Until, Term: iv.Term})
	}
	p.Verdicts = []page.Verdict{r.pageVerdict()}
	p.Warnings = r.warnings()
	p.Remarks = r.remarks()
	data, err := page.Build(p, bytes.NewReader(recording))
	if err != nil {
		return err
	}
	if data.PictureFile != "" { // this page is a single file
		data.PictureFile = ""
		data.Notes = append(data.Notes, "porcupine's diagram is omitted, since it is too large for the page")
	}
	return page.Write(w, data)
}

// remarks returns what a replay prints besides the problem and the warnings.
func (r Result) remarks() []string {
	summary := slices.DeleteFunc(r.summary(), func(line string) bool { return strings.HasPrefix(line, caveatPrefix) })
	if r.Problem == "" {
		return summary
	}
	return slices.Concat(r.circumstances(), summary)
}

func (r Result) facts() page.Facts {
	f := page.Facts{
		Scenario: r.Case.System, Seed: r.Case.Seed, OK: r.Problem == "", Fingerprint: r.Fingerprint,
		Virtual: int64(r.Virtual), Healed: int64(r.Healed), Took: int64(r.realTime),
	}
	for _, o := range r.History {
		switch o.Outcome {
		case linearizability.OK:
			f.Done++
		case linearizability.Failed:
			f.Refused++
		default:
			f.Unknown++
		}
	}
	return f
}

// pageVerdict returns the verdict, with all findings.
func (r Result) pageVerdict() page.Verdict {
	v := page.Verdict{
		Check: "the system", Means: "It is required that no node panics (unless MayPanic is set), all invariants hold, " +
			"operations succeed after the end of all faults, the history of the clients is correct, the nodes agree (if Agree " +
			"is set), and the run has no gap that counts as a failure, such as a node that stays down.",
		Expected: "holds", Got: "holds", OK: r.Problem == "",
	}
	if v.OK {
		return v
	}
	v.Got = "violated"
	if r.reported.Kind == KindUndecided {
		v.Got = "undecided"
	}
	v.Findings = slices.Clone(r.failures)
	for _, a := range r.Anomalies {
		v.Findings = append(v.Findings, page.Finding{Kind: string(a.Kind), Text: a.Text, At: int64(a.At), Ops: a.Ops,
			Truncated: a.Truncated, Cycle: a.Cycle})
	}
	if len(v.Findings) > 0 {
		if r.reported.anomaly == nil { // do not repeat the first anomaly
			v.Text = r.Problem
		}
		return v
	}
	// The problem, such as one from System.Check, identifies no operation or time, so the finding points at the end
	// of the run. If the system stopped working, it points at the end of the fault phase.
	heading, text, _ := strings.Cut(r.Problem, ": ")
	f := page.Finding{Kind: heading, Text: text, At: int64(r.Virtual)}
	if r.history().stalled() {
		f.At = int64(r.Healed)
	}
	v.Findings = []page.Finding{f}
	return v
}
