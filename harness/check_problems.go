package harness

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"tribune/internal/text"
	"tribune/linearizability"
	"tribune/page"
	"tribune/sim/detrt/callstack"
)

// Problem is one of the things that are wrong with a run.
type Problem struct {
	// Kind is equal for problems that probably have the same cause. It is one of the constants such as
	// KindLostMessage, or else the Text up to its first colon, without digits. For a panic, an exit or an assertion it goes on with
	// the message, such as "a node panics: index N is missing".
	Kind string
	Text string
	// Accepted is the entry of System.Accept that matches the problem, or else zero.
	Accepted Accepted

	anomaly   *linearizability.Anomaly  // the one that Text describes, if any
	anomalies []linearizability.Anomaly // all that the same check has found and that are not accepted
	finding   page.Finding              // of a violation, a panic, an exit or a busy loop
	stack     string                    // of a panic or a busy loop
	accept    string                    // of a gap, an exit or a busy loop: see acceptPrefix
	mayBeLate bool                      // a slow recovery can cause it too, so Text advises a longer wait
}

// newProblem returns a problem whose text begins with its kind.
func newProblem(kind, details string) Problem {
	return Problem{Kind: kind, Text: kind + ": " + details}
}

// anomalyProblem returns the problem of an anomaly, whose kind a user's check may have chosen.
func anomalyProblem(a linearizability.Anomaly) Problem {
	return Problem{Kind: signature(string(a.Kind) + ":"), Text: formatAnomaly(a), anomaly: &a, mayBeLate: a.MayBeLate}
}

// textProblem returns the problem that a text from outside this package describes.
func textProblem(text string) Problem {
	return Problem{Kind: signature(text), Text: text}
}

// Accepted describes a known problem, which fails no run; see [System].Accept. A search counts the cases for each entry, so an
// entry with 0 cases may be obsolete.
//
// An accepted problem of a [Store] or [Log] also hides what may be its consequences:
//
//   - a lost message hides the anomalies of its offset, and of the messages that took its place
//   - a value that was never written, or a failed write that took effect, hides later KindTwoStates and KindWrongCondition
//   - a revision or offset that went back, has two contents, or is a write's second one hides later anomalies that compare them
//
// If KindNothingWorks is accepted, such a run is still checked for lost writes, but not by Anomalies or Check, and the problems
// of its final phase do not count.
type Accepted struct {
	// Kind is the Kind of a [Problem], such as KindLostMessage, or the part before its colon, such as KindPanic.
	Kind string
	// Text, if not empty, must occur in the problem's text, such as "no space left on device".
	// Loggers such as zap panic with a constant message, and log the error beside it. The text includes that line.
	Text string
	// Reason says why the problem is accepted. It is required.
	Reason string
}

// String describes the entry.
func (a Accepted) String() string {
	if a.Text == "" {
		return fmt.Sprintf("%s (%s)", a.Kind, a.Reason)
	}
	return fmt.Sprintf("%s with %q (%s)", a.Kind, a.Text, a.Reason)
}

// matches reports whether the entry accepts a problem. Spaces do not count, since those around a number remain in a kind.
func (a Accepted) matches(p Problem) bool {
	same := func(kind string) bool { return slices.Equal(strings.Fields(kind), strings.Fields(a.Kind)) }
	return (same(p.Kind) || same(p.generalKind())) && strings.Contains(p.Text, a.Text)
}

// validateAccept returns an error for an incomplete entry of s.Accept.
func (s System) validateAccept() error {
	for i, a := range s.Accept {
		if strings.TrimSpace(a.Kind) == "" || strings.TrimSpace(a.Reason) == "" {
			return fmt.Errorf("System.Accept[%d] needs a Kind, such as %q, and a Reason", i, KindPanic)
		}
	}
	return nil
}

// generalKind returns the constant with which p.Kind begins, such as KindPanic.
func (p Problem) generalKind() string {
	general, _, _ := strings.Cut(p.Kind, ":")
	return general
}

func (p Problem) isAccepted() bool { return p.Accepted != Accepted{} }

// brief returns the text for a list of problems. For an anomaly, that is its first line.
func (p Problem) brief() string {
	if p.anomaly == nil {
		return text.Shorten(p.Text)
	}
	headline, _, _ := strings.Cut(p.Text, "\n")
	return text.Shorten(headline)
}

// judge returns p with the entry that accepts it.
func (s System) judge(p Problem) Problem {
	if i := slices.IndexFunc(s.Accept, func(a Accepted) bool { return a.matches(p) }); i >= 0 {
		p.Accepted = s.Accept[i]
	}
	return p
}

// accepts reports whether an entry of s.Accept matches the text of a gap.
func (s System) accepts(gap string) bool { return s.judge(textProblem(gap)).isAccepted() }

// add adds a judged problem to r.Problems, unless that has one like it.
func (r *Result) add(p Problem) {
	if !slices.ContainsFunc(r.Problems, func(old Problem) bool { return old.Kind == p.Kind && old.Accepted == p.Accepted }) {
		r.Problems = append(r.Problems, p)
	}
}

// fails reports whether the run has a problem that is not accepted.
func (r *Result) fails() bool {
	return slices.ContainsFunc(r.Problems, func(p Problem) bool { return !p.isAccepted() })
}

// addFailures adds the violated invariants, the panics unless the system may panic, and the busy loops.
func (r *Result) addFailures(s System) {
	add := func(p Problem) {
		p = s.judge(p)
		r.add(p)
		if !p.isAccepted() {
			r.failures = append(r.failures, p.finding)
		}
	}
	for _, v := range r.Violations {
		p := Problem{Kind: signature(v.Invariant + ":"), Text: fmt.Sprintf("%s: %s, at %v", v.Invariant, v.Text, v.At)}
		p.finding = page.Finding{Kind: v.Invariant, Text: v.Text, At: int64(v.At)}
		if strings.HasPrefix(v.Invariant, assertionProblem) { // the message identifies an assertion
			p.Kind = v.Invariant
		}
		add(p)
	}
	if !s.MayPanic {
		for _, p := range r.panics() {
			add(p)
		}
	}
	for _, loop := range r.observed.BusyLoops {
		add(loop.problem())
	}
}

// panics returns the problems of the processes and the handlers that have panicked.
func (r *Result) panics() (all []Problem) {
	for _, e := range r.Ends {
		if !e.Panicked {
			continue
		}
		p := newPanic(KindPanic, e.Node, e.At, e.Said, r.stackOf(e.Node, e.Said))
		if e.Logged != "" {
			p.Text += "; it logged: " + e.Logged
		}
		all = append(all, p)
	}
	for _, p := range r.Recoveries {
		all = append(all, newPanic(KindHandlerPanic, p.Node, p.At, p.Text, ""))
	}
	return all
}

var (
	digits = regexp.MustCompile(`[0-9]+`)
	// particulars matches the parts of a message that differ between two panics with one cause: numbers, IDs and quoted text.
	particulars = regexp.MustCompile(`"[^"]*"|\w*[0-9]\w*`)
	// stackFunction matches a function in a stack trace.
	stackFunction = regexp.MustCompile(`(?m)^(\S+)\([^()]*\)$`)
)

// newPanic returns the problem of a panic. stack may be empty.
func newPanic(prefix, node string, at time.Duration, message, stack string) Problem {
	line, _, _ := strings.Cut(message, "\n")
	kind := fmt.Sprintf("%s: %.100s", prefix, particulars.ReplaceAllString(line, "N"))
	if strings.HasPrefix(message, "runtime error") { // all nil pointers have the same message
		for _, match := range stackFunction.FindAllStringSubmatch(stack, -1) {
			if function := match[1]; function != "panic" && callstack.IsProgramCode(function) {
				kind += " in " + callstack.ShortName(function)
				break
			}
		}
	}
	return Problem{
		Kind: kind, Text: fmt.Sprintf("%s: %s at %.3f s: %s", prefix, node, at.Seconds(), message),
		finding: page.Finding{Kind: prefix, Text: node + ": " + message, At: int64(at)}, stack: stack,
	}
}

// stackOf returns the stack of a node's first panic with a message, or the whole standard error of the run if that does
// not show it.
func (r *Result) stackOf(node, message string) string {
	const prefix = "\ntribune: node "
	text := "\n" + r.Stderr()
	start := strings.Index(text, prefix+node+" panics: "+message)
	if start < 0 {
		return r.Stderr()
	}
	stack, _, _ := strings.Cut(text[start+len(prefix):], prefix)
	return stack
}

// addAnomalies adds the anomalies that one check has found.
func (r *Result) addAnomalies(s System, anomalies []linearizability.Anomaly) {
	var problems []Problem
	var unaccepted []linearizability.Anomaly
	for _, a := range anomalies {
		p := s.judge(anomalyProblem(a))
		problems = append(problems, p)
		if !p.isAccepted() {
			unaccepted = append(unaccepted, a)
		}
	}
	for _, p := range problems {
		p.anomalies = unaccepted
		r.add(p)
	}
}

// report sets r.Problem and r.Anomalies to the problem that Case.Focus names, or else to the first one that is not accepted.
func (r *Result) report() {
	r.reported = Problem{}
	for _, p := range r.Problems {
		if !p.isAccepted() && (r.reported.Kind == "" || p.Kind == r.Case.Focus) {
			r.reported = p
		}
	}
	r.Problem, r.Anomalies = r.reported.Text, r.reported.anomalies
	if r.reported.anomaly == nil {
		return
	}
	// The anomalies of the problem's kind come first.
	var ofKind, others []linearizability.Anomaly
	for _, a := range r.Anomalies {
		if a.Kind == r.reported.anomaly.Kind {
			ofKind = append(ofKind, a)
		} else {
			others = append(others, a)
		}
	}
	r.Anomalies = append(ofKind, others...)
}

// signature identifies the kind of a problem whose wording is not that of this package:
// it returns the text before the first colon, without
// digits, or "a problem" if that is blank. It is empty only for an empty problem.
func signature(problem string) string {
	kind, _, _ := strings.Cut(problem, ":")
	kind = digits.ReplaceAllString(kind, "")
	if problem != "" && strings.TrimSpace(kind) == "" {
		return "a problem"
	}
	return kind
}
