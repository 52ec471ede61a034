package harness

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"

	"tribune/sim/runs"
	"tribune/sim/runs/debugger"
	"tribune/sim/runs/snapshots"
)

// Debug runs a case and opens it in the debugger, which steps through its events, forwards and backwards, and
// shows the state of all nodes at any moment. It reads commands from in, which is a terminal or has one
// command per line, until "quit" or the end of the input.
func (all Systems) Debug(ctx context.Context, c Case, in io.Reader, out io.Writer) error {
	return all.debug(ctx, c, "", in, out)
}

// inspect debugs a case with the commands of the flag -harness.debug; "-" reads them from the terminal.
func (all Systems) inspect(ctx context.Context, c Case, commands string, out io.Writer) error {
	if commands != "-" {
		return all.debug(ctx, c, commands, nil, out)
	}
	terminal, err := os.OpenFile("/dev/tty", os.O_RDWR, 0) // go test redirects standard input and output
	if err != nil {
		return fmt.Errorf("no terminal for -%s -: give it commands, such as 'goto 5s; nodes': %w", debugFlag, err)
	}
	defer func() { _ = terminal.Close() }() // writes are not buffered
	return all.debug(ctx, c, "", terminal, terminal)
}

func (all Systems) debug(ctx context.Context, c Case, commands string, in io.Reader, out io.Writer) error {
	s, spec, err := all.spec(&c, runs.Options{})
	if err != nil {
		return err
	}
	r, recording, err := all.run(ctx, c, runs.Options{Passages: debugger.MaxHits, Trace: true})
	if len(recording) == 0 || ctx.Err() != nil {
		return err
	}
	events, rerr := debugger.ReadAll(bytes.NewReader(recording))
	if len(events) == 0 {
		return rerr
	}
	viewer := runs.NewViewer(spec)
	defer viewer.Close()
	run := debugger.Run{Events: events, Faults: r.Faults, Passages: r.hits}
	run.Look = func(ctx context.Context, stop snapshots.Stop) (snapshots.Snapshot, error) {
		return viewer.LookAt(ctx, stop, events[stop.Event].At)
	}
	for _, iv := range r.Roles {
		run.Terms = append(run.Terms, debugger.Term{At: iv.At, Role: iv.Role, Node: iv.Node, Number: iv.Term})
	}
	r.explain()
	if err != nil { // a run without a result can be inspected too
		fmt.Fprintln(out, err)
	}
	fmt.Fprintf(out, "%s, seed %d: %d events, %v\n%s", c.System, c.Seed, len(events), events[len(events)-1].At, r.Describe())
	return debugger.New(run, s.program(), out).Serve(ctx, commands, in)
}

// program describes the system's program to the debugger.
func (s System) program() debugger.Program {
	p := debugger.Program{Triggers: s.topology().AllTriggers()}
	if s.State == nil {
		return p
	}
	p.Columns = []any{"ROLE", "TERM"}
	p.Cells = func(n *snapshots.Node) []any {
		if state := snapshots.Part[State](n, stateKey); state != nil && state.Term > 0 {
			return []any{state.Role, state.Term}
		} else if state != nil {
			return []any{state.Role, ""}
		}
		return []any{"", ""}
	}
	p.Commands = []debugger.Command{{Name: stateKey, Args: "NODE", About: "the state that a node's program reports",
		Do: stateCommand}}
	return p
}

// rawState is a State with its details still in JSON.
type rawState struct{ Details json.RawMessage }

func stateCommand(ctx context.Context, s *debugger.Session, arg string) error {
	state, _, err := debugger.Part[rawState](ctx, s, arg, stateKey)
	if err != nil {
		return err
	}
	var text string
	if json.Unmarshal(state.Details, &text) == nil { // the details are a string
		s.Printf("%s\n", text)
		return nil
	}
	var indented bytes.Buffer
	if err := json.Indent(&indented, state.Details, "", "  "); err != nil {
		return err
	}
	s.Printf("%s\n", indented.String())
	return nil
}
