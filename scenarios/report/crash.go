package report

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"tribune/linearizability"
	"tribune/page"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/tour"
	"tribune/sim/trace"
)

// resultFromTrace returns the part of the result that the trace of a crashed run contains. The result has no
// fingerprint.
func resultFromTrace(r Run, recording io.Reader) (verdict.Result, error) {
	s := newTraceParser(r.Plan)
	events := trace.NewReader(recording)
	for {
		e, err := events.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return verdict.Result{}, err
		}
		s.parse(e)
	}
	s.end()
	s.result.Leaders = s.leaders.leaders
	s.result.Scenario = r.Plan.Scenario.Name
	s.result.Seed = r.Plan.Seed
	s.result.Verdicts = []verdict.Verdict{{Check: verdict.Run, Expected: "a result", Got: "no result",
		Text: r.Died.Cause()}}
	if n := len(s.result.Violations); n > 0 {
		s.result.Verdicts = append(s.result.Verdicts,
			verdict.Verdict{Check: "invariants", Expected: "holds", Got: "violated",
				Text: fmt.Sprintf("violations in the trace: %d", n)})
	}
	return s.result, nil
}

// How many lines of a crashed process's output a report shows. The output is mostly the stacks of thousands of
// goroutines, and the first stack usually shows the cause.
const (
	firstLines = 400
	lastLines  = 100
)

// headAndTail shortens text to its first firstLines and last lastLines lines.
func headAndTail(text string) string {
	lines := strings.Split(text, "\n")
	if omitted := len(lines) - firstLines - lastLines; omitted > 0 {
		lines = slices.Concat(lines[:firstLines],
			[]string{"", fmt.Sprintf("... lines omitted: %d; see %s ...", omitted, DeathFile),
				""}, lines[len(lines)-lastLines:])
	}
	return strings.Join(lines, "\n")
}

// traceParser reads the parts of a result from a trace.
type traceParser struct {
	plan    spec.Plan
	result  verdict.Result
	pending map[call]int // the index in result.History of each unfinished operation
	leaders *leaderLog

	callPattern, returnPattern *regexp.Regexp // match the trace lines of operations
}

// A call identifies an operation. A client may have many under way.
type call struct {
	client int
	key    string
	at     time.Duration
}

func newTraceParser(p spec.Plan) *traceParser {
	const op = `^(get|put|cas|delete|delete-cas) (\S+) `
	return &traceParser{
		plan: p, pending: map[call]int{}, leaders: newLeaderLog(),
		callPattern:   regexp.MustCompile(op + `(.*)$`),
		returnPattern: regexp.MustCompile(op + `returns (\S+) after (\S+) done=(true|false) found=(true|false) (\S*)@(\d+) ?(.*)$`),
	}
}

func (s *traceParser) parse(e trace.Event) {
	r := &s.result
	r.Virtual = e.At
	switch e.Kind {
	case trace.Fault:
		s.fault(e)
	case trace.Op:
		s.op(e)
		s.phase(e)
	case trace.Check:
		invariant, text, _ := strings.Cut(e.Text, ": ")
		r.Violations = append(r.Violations, verdict.Violation{At: e.At, Invariant: invariant, Text: text})
	}
	s.leaders.add(e)
}

// fault records the start or end of a fault, or the end of the fault phase. It ignores events whose Node is set,
// such as clock jumps.
func (s *traceParser) fault(e trace.Event) {
	r := &s.result
	endedFault, isEnd := strings.CutPrefix(e.Text, "over: ")
	switch {
	case e.Node != "":
	case e.Text == "healed":
		r.Healed = e.At
	case isEnd:
		for i := range r.Faults {
			if r.Faults[i].Text == endedFault && r.Faults[i].Until == 0 {
				r.Faults[i].Until = e.At
				return
			}
		}
	default:
		words := strings.FieldsFunc(e.Text, func(c rune) bool { return c == ' ' || c == ',' })
		f := verdict.Fault{At: e.At, Text: e.Text}
		for _, name := range words {
			if role := s.plan.Role(name); (role == "server" || role == "agent") && !slices.Contains(f.Nodes, name) {
				f.Nodes = append(f.Nodes, name)
			}
		}
		if f.Kind = s.kindOf(f); f.Kind != "" { // other events, such as "s2 gets an empty disk", have no kind
			r.Faults = append(r.Faults, f)
		}
	}
}

// kindOf returns the kind of the planned injection that a fault's event announces, or "" if there is none. Several
// injections may share a time or a trigger, so it also compares their descriptions.
func (s *traceParser) kindOf(f verdict.Fault) string {
	for _, injection := range s.plan.Injections {
		text, matches := f.Text, injection.Begin == f.At
		if injection.On != "" {
			text, matches = strings.CutSuffix(f.Text, ", on "+injection.On)
		}
		if matches && s.describes(text, injection, f.Nodes) {
			return injection.Kind
		}
	}
	return ""
}

// describes reports whether text, which names the given servers and agents, is the description of an injection. The
// plan names roles, such as the leader, rather than nodes, and a role may resolve to a client, so for an injection
// with one or two targets, describes tries each word of the text as a target.
func (s *traceParser) describes(text string, injection spec.Injection, nodes []string) bool {
	if injection.Groups != "" { // the text has nodes in the place of roles
		return strings.HasPrefix(text, "a partition between {")
	}
	candidates := [][]string{injection.Hits}
	names := slices.Concat(injection.Hits, regexp.MustCompile(`[\w-]+`).FindAllString(text, -1))
	switch len(injection.Hits) {
	case 1:
		candidates = slices.Collect(slices.Chunk(names, 1))
	case 2:
		for _, a := range names {
			for _, b := range names {
				candidates = append(candidates, []string{a, b})
			}
		}
	case len(nodes):
		candidates = append(candidates, nodes)
	}
	topology := s.plan.Scenario.FaultTopology()
	return slices.ContainsFunc(candidates, func(targets []string) bool {
		return topology.Describe(injection, targets) == text
	})
}

// phase records the beginning of a phase of the tour, which ends the one before.
func (s *traceParser) phase(e trace.Event) {
	name := tour.PhaseOf(e)
	if name == "" {
		return
	}
	phases := s.result.Toured.Phases
	if len(phases) > 0 {
		phases[len(phases)-1].Until = e.At
	}
	s.result.Toured.Phases = append(phases, verdict.Phase{Name: name, At: e.At})
}

// op records the call or the return of an operation on a key, if clientNumber knows its client.
func (s *traceParser) op(e trace.Event) {
	client := s.clientNumber(e.Node)
	if client == 0 {
		return
	}
	r := &s.result
	if m := s.returnPattern.FindStringSubmatch(e.Text); m != nil {
		took, _ := time.ParseDuration(m[4]) // the client has printed a duration
		called := call{client, m[2], e.At - took}
		i, ok := s.pending[called]
		if !ok {
			return
		}
		delete(s.pending, called)
		o := &r.History[i]
		o.Return = e.At
		o.Outcome = linearizability.Outcome(m[3])
		o.Done = m[5] == "true"
		o.Found = m[6] == "true"
		o.Seen = m[7]
		o.Error = m[9]
		o.SeenAt, _ = strconv.ParseUint(m[8], 10, 64) // the pattern matches only digits
		r.Ops.Add(o.Outcome)
	} else if m := s.callPattern.FindStringSubmatch(e.Text); m != nil {
		s.pending[call{client, m[2], e.At}] = len(r.History)
		o := linearizability.Op{ID: len(r.History), Client: client, Kind: linearizability.Kind(m[1]), Key: m[2],
			Value: m[3], Call: e.At, Outcome: linearizability.Unknown, ServedBy: e.Peer}
		if o.Kind == linearizability.Get {
			o.Mode = s.plan.Scenario.Workload.Reads
		}
		r.History = append(r.History, o)
	}
}

// clientNumber returns the Op.Client of a KV client, or of the client that makes the first write ("probe") or the last
// reads ("reader") after the faults. It returns 0 for any other name.
func (s *traceParser) clientNumber(name string) int {
	const extraClients = 2 // the probe and the reader
	for n := 1; n <= s.plan.Scenario.Topology.Clients+extraClients; n++ {
		if s.plan.ClientName(n) == name {
			return n
		}
	}
	return 0
}

// end records the operations that the end of the run interrupted as having an unknown outcome.
func (s *traceParser) end() {
	r := &s.result
	for _, i := range s.pending {
		r.History[i].Return = r.Virtual
		r.History[i].Error = "the run ended before the response"
		r.Ops.Unknown++
	}
}

// crashFinding returns the finding for a run without a result: the end of its trace.
func crashFinding(r verdict.Result, v verdict.Verdict) page.Finding {
	return page.Finding{Kind: "the end", Text: fmt.Sprintf("the trace ends at %.3f s: %s", r.Virtual.Seconds(),
		v.Text), At: int64(r.Virtual)}
}
