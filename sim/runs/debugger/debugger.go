// Package debugger steps through a recorded run, forwards and backwards, and inspects its world at any moment.
//
//   - debugger.go: a Session, and its position in the run; move.go: moving.
//   - role.go: the nodes that have a role, such as the leader, at the position.
//   - command.go: the table of commands, their help, and completion.
//   - terminal.go: commands from a terminal or a script.
//   - inspect.go: replaying to a position; node.go and machine.go: the commands that show the world.
//   - goroutine.go: a dump of goroutines, parsed and grouped.
//
// Moving only reads the trace. An inspection replays the run up to the position, usually from a paused copy
// shortly before it, in a process that then exits. So it never changes later events.
// Comparing fingerprints confirms that the replay matches the recording.
//
// The debugger does not depend on the nodes' program, which reports named parts of its state through
// package snapshots. A [Program] adds the commands that print those parts.
package debugger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"tribune/sim/nemesis"
	"tribune/sim/runs/snapshots"
	"tribune/sim/trace"
)

// MaxHits is the maximum number of hits to record per trigger and node in a run that is to be debugged.
const MaxHits = 1 << 16

// Run is a recorded run.
type Run struct {
	Events   []trace.Event // the whole trace; must not be empty
	Faults   []nemesis.FaultRecord
	Passages []nemesis.Hit // hits of triggers; nil if they were not recorded
	Terms    []Term        // sorted by At
	// Look replays the run up to a moment, and returns the state of the world there.
	Look func(context.Context, snapshots.Stop) (snapshots.Snapshot, error)
	// Close, if not nil, releases what Look keeps between its calls. Session.Close calls it.
	Close func()
}

// Term is the beginning of a period in which a node has a role, such as a leadership term.
type Term struct {
	At         time.Duration
	Role, Node string
	Number     uint64 // 0 for roles without terms
}

// Program describes the program of the nodes to a session.
type Program struct {
	Triggers []nemesis.Trigger // the triggers that its faults can use
	// Columns are the names of the program's columns in the table of nodes. Cells returns their
	// values for a node that reports a state.
	Columns  []any
	Cells    func(*snapshots.Node) []any
	Commands []Command
}

// Session is a position in a run, with the commands to move and to inspect the world.
type Session struct {
	run     Run
	program Program
	out     io.Writer
	notes   io.Writer // for notes about replays, which the command diff does not compare
	nodes   []string
	// triggers are the names of all triggers.
	triggers []string

	pos        position
	filter     trace.Predicate  // selects the events for step, back and list; nil selects all
	filterText string           // the filter's text
	snapshots  []cachedSnapshot // oldest first

	diverged bool // a replay diverged from the recorded run
}

// position is a moment of the run: that of an event, or some time after it and before the next.
type position struct {
	event int
	after time.Duration
}

// cachedSnapshot is the state of the world at a position.
type cachedSnapshot struct {
	position
	snapshots.Snapshot
}

// New begins a session at the first event of a run. It writes to out.
func New(r Run, p Program, out io.Writer) *Session {
	s := &Session{run: r, program: p, out: out, notes: out}
	known := map[string]bool{}
	for _, e := range r.Events {
		if e.Node != "" && !known[e.Node] {
			known[e.Node] = true
			s.nodes = append(s.nodes, e.Node)
		}
	}
	slices.SortFunc(s.nodes, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b)) })
	slices.SortStableFunc(s.nodes, func(a, b string) int { return strings.Compare(trimDigits(a), trimDigits(b)) })
	for _, t := range p.Triggers {
		s.triggers = append(s.triggers, t.Name)
	}
	return s
}

// Close ends the processes that the session keeps for inspections.
func (s *Session) Close() {
	if s.run.Close != nil {
		s.run.Close()
	}
}

// trimDigits returns a name without its trailing digits.
func trimDigits(name string) string { return strings.TrimRight(name, "0123456789") }

// Prompt returns the prompt, with the position.
func (s *Session) Prompt() string { return fmt.Sprintf("(%v #%d) ", s.now(), s.pos.event) }

func (s *Session) now() time.Duration { return s.run.Events[s.pos.event].At + s.pos.after }

// Printf prints a part of a command's output.
func (s *Session) Printf(format string, args ...any) { _, _ = fmt.Fprintf(s.out, format, args...) }

func (s *Session) note(format string, args ...any) { _, _ = fmt.Fprintf(s.notes, format, args...) }

// Table prints rows below a header, in columns. Use Row to format both.
func (s *Session) Table(header string, rows ...string) {
	w := tabwriter.NewWriter(s.out, 0, 0, 2, ' ', 0)
	if len(rows) == 0 {
		rows = []string{"none"}
	}
	for _, line := range append([]string{header}, rows...) {
		_, _ = fmt.Fprintln(w, strings.TrimRight(line, "\t "))
	}
	_ = w.Flush() // as in Printf, write errors are ignored
}

// Row formats a row of a Table. An empty cell shows as a hyphen.
func Row(cells ...any) string {
	texts := make([]string, len(cells))
	for i, c := range cells {
		if texts[i] = fmt.Sprint(c); texts[i] == "" {
			texts[i] = "-"
		}
	}
	return strings.Join(texts, "\t")
}

// formatEvent formats the event with index i, and marks it if it is the current one.
func (s *Session) formatEvent(i int) string {
	mark := ' '
	if i == s.pos.event {
		mark = '>'
	}
	return fmt.Sprintf("%c %8s %s", mark, "#"+strconv.Itoa(i), trace.Format(s.run.Events[i]))
}

func listCommand(_ context.Context, s *Session, arg string) error {
	n, err := Count(arg, 10)
	if err != nil {
		return err
	}
	indexes := []int{s.pos.event}
	for i, left := s.pos.event, n/2; left > 0; left-- {
		if i = s.find(i-1, -1, s.activeFilter()); i < 0 {
			break
		}
		indexes = append(indexes, i)
	}
	slices.Reverse(indexes)
	for i := s.pos.event; len(indexes) < n+1; {
		if i = s.find(i+1, 1, s.activeFilter()); i < 0 {
			break
		}
		indexes = append(indexes, i)
	}
	for _, i := range indexes {
		s.Printf("%s\n", s.formatEvent(i))
	}
	return nil
}

func filterCommand(_ context.Context, s *Session, arg string) error {
	if arg == "" {
		s.filter = nil
		s.filterText = ""
		s.Printf("all events are shown\n")
		return nil
	}
	p, err := trace.ParsePredicate(arg)
	if err != nil {
		return err
	}
	n := 0
	for i, e := range s.run.Events {
		if p(uint64(i), e) {
			n++
		}
	}
	if n == 0 {
		return errors.New("no event of this run passes this filter; the filter is unchanged")
	}
	s.filter = p
	s.filterText = arg
	s.Printf("%d of %d events pass the filter\n", n, len(s.run.Events))
	return nil
}

func whereCommand(_ context.Context, s *Session, _ string) error {
	last := len(s.run.Events) - 1
	s.Printf("%v, event #%d of #0 to #%d; the run ends at %v\n", s.now(), s.pos.event, last, s.run.Events[last].At)
	s.printRoles()
	if s.filter != nil {
		s.Printf("step, back and list show events with %s\n", s.filterText)
	}
	return nil
}

// faultsCommand lists the faults that are active at the current position.
func faultsCommand(_ context.Context, s *Session, _ string) error {
	n := 0
	offsets := map[string]time.Duration{} // by node: the sum of the jumps of its clock
	for _, f := range s.run.Faults {
		if f.IsPermanent() {
			f.Until = 0
		}
		if now := s.now(); f.At > now || f.Until != 0 && f.Until <= now {
			continue
		}
		n++
		until := "to the end"
		if f.Until != 0 {
			until = fmt.Sprintf("until %v", f.Until)
		}
		s.Printf("since %v %s: %s\n", f.At, until, f.Description())
		if f.IsPermanent() {
			for _, node := range f.Nodes {
				offsets[node] += f.By
			}
		}
	}
	for _, node := range s.nodes {
		if offset := offsets[node].Round(time.Millisecond); offset != 0 {
			s.Printf("jumps have left the clock of %s off by %v\n", node, offset)
		}
	}
	if n == 0 {
		s.Printf("no fault is active here\n")
	}
	return nil
}
