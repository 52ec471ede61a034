package debugger

import (
	"context"
	"slices"
	"strings"
	"time"

	"tribune/sim/runs/snapshots"
	"tribune/sim/trace"
)

func nodesCommand(ctx context.Context, s *Session, _ string) error {
	snapshot, err := s.currentSnapshot(ctx)
	if err != nil {
		return err
	}
	var rows, stateless, neverStarted []string
	for _, name := range s.nodes {
		n := snapshot.Node(name)
		switch {
		case n == nil:
		case n.Starts == 0:
			neverStarted = append(neverStarted, name)
		case n.State == nil && n.Running && !n.Paused:
			stateless = append(stateless, name)
		default:
			rows = append(rows, Row(slices.Concat([]any{name, processState(n)}, s.cells(n), []any{n.Starts})...))
		}
	}
	if len(stateless) > 0 {
		s.Printf("running, with no state to show: %s\n", strings.Join(stateless, " "))
	}
	if len(neverStarted) > 0 {
		s.Printf("never started: %s\n", strings.Join(neverStarted, " "))
	}
	if len(rows) > 0 || len(stateless) == 0 {
		s.Table(Row(slices.Concat([]any{"NODE", "STATE"}, s.program.Columns, []any{"STARTS"})...), rows...)
	}
	for _, n := range snapshot.Nodes {
		if n.Err != "" && !n.Running {
			s.Printf("%s ended: %s\n", n.Name, n.Err)
		}
		switch {
		case len(n.Silent) > 0 && s.justStarted(n.Name):
			s.Printf("%s is starting, and does not respond yet\n", n.Name)
		case len(n.Silent) > 0:
			s.Printf("%s does not respond to the query for %s; see goroutines %s\n",
				n.Name, strings.Join(n.Silent, ", "), n.Name)
		}
	}
	return nil
}

// justStarted reports whether a node started less than a second before the current position.
func (s *Session) justStarted(node string) bool {
	for i := s.pos.event; i >= 0 && s.now()-s.run.Events[i].At < time.Second; i-- {
		if e := s.run.Events[i]; e.Node == node && e.Kind == trace.Life && strings.HasPrefix(e.Text, "start ") {
			return true
		}
	}
	return false
}

// cells returns a node's values in the program's columns.
func (s *Session) cells(n *snapshots.Node) []any {
	if n.State != nil && len(s.program.Columns) > 0 {
		return s.program.Cells(n)
	}
	empty := make([]any, len(s.program.Columns))
	for i := range empty {
		empty[i] = ""
	}
	return empty
}

func processState(n *snapshots.Node) string {
	switch {
	case n.Paused:
		return "paused"
	case n.Running:
		return "running"
	}
	return "down"
}
