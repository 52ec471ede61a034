package commands

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/scenarios/report"
	"tribune/sim/trace"
)

func (c *Console) trace(ctx context.Context, args []string) error {
	f := cmdline.Flags("trace", "[options] FILE", "Prints the trace of a run: FILE is one of the files of a report, or "+
		"its directory.\n\n"+trace.Legend+"\nWith -json: "+trace.JSONLegend)
	var filter trace.Filter
	nodes := f.String("node", "", "`NAME,...`: only events that involve these nodes; - selects events without a node")
	kinds := f.String("kind", "", "`KIND,...`: only events of these kinds")
	cmdline.TimeVar(f, &filter.From, "from", "`TIME`, such as 12.5s: only events from this virtual time on")
	cmdline.TimeVar(f, &filter.To, "to", "`TIME`: only events before this virtual time")
	asJSON := f.Bool("json", false, "print JSON Lines, for programs")
	where := f.String("where", "", "`PREDICATE`: only matching events; simctl debug -h explains the language")
	rest, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	if len(rest) != 1 {
		return fmt.Errorf("%w: give one trace file or report directory", cmdline.ErrInput)
	}
	match := func(_ uint64, e trace.Event) bool { return filter.Match(e) }
	if *where != "" {
		predicate, err := trace.ParsePredicate(*where)
		if err != nil {
			return fmt.Errorf("%w: -where: %w", cmdline.ErrInput, err)
		}
		match = func(n uint64, e trace.Event) bool { return filter.Match(e) && predicate(n, e) }
	}
	for name := range strings.SplitSeq(*kinds, ",") {
		if name == "" {
			continue
		}
		k, err := trace.ParseKind(name)
		if err != nil {
			return fmt.Errorf("%w: %w", cmdline.ErrInput, err)
		}
		filter.Kinds = append(filter.Kinds, k)
	}
	filter.Nodes = strings.FieldsFunc(*nodes, func(c rune) bool { return c == ',' || c == ' ' })
	in, err := openTrace(rest[0])
	if err != nil {
		return fmt.Errorf("%w: %w", cmdline.ErrInput, err)
	}
	defer func() { _ = in.Close() }() // only read
	text := func(e trace.Event) ([]byte, error) { return []byte(trace.Format(e)), nil }
	if *asJSON {
		text = trace.JSON
	}
	seen := map[string]bool{}
	observe := func(n uint64, e trace.Event) bool {
		seen[e.Node] = true // not e.Peer, which may be a file
		return match(n, e)
	}
	switch err := c.printTrace(ctx, trace.NewReader(in), observe, text); {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return fmt.Errorf("%w: %s: %w", cmdline.ErrInput, rest[0], err)
	}
	for _, name := range filter.Nodes {
		if name != "-" && !seen[name] { // "-" selects the events that belong to no node
			delete(seen, "") // events of the world have no node
			known := slices.Sorted(maps.Keys(seen))
			return fmt.Errorf("%w: -node: there is no node %q; there are %s", cmdline.ErrInput, name, strings.Join(known, ", "))
		}
	}
	return nil
}

// printTrace prints the events that match, one per line, until the context is done.
func (c *Console) printTrace(ctx context.Context, r *trace.Reader, match func(n uint64, e trace.Event) bool,
	text func(trace.Event) ([]byte, error)) error {
	out := bufio.NewWriter(c.Out)
	for n := uint64(0); ; n++ {
		e, err := r.Next()
		if errors.Is(err, io.EOF) || ctx.Err() != nil {
			return out.Flush()
		}
		if err != nil {
			return errors.Join(out.Flush(), err)
		}
		if !match(n, e) {
			continue
		}
		line, err := text(e)
		if err != nil {
			return errors.Join(out.Flush(), err)
		}
		if _, err := out.Write(append(line, '\n')); err != nil {
			return err
		}
	}
}

func openTrace(name string) (*os.File, error) {
	name = report.Folder(name)
	info, err := os.Stat(name)
	if err != nil || !info.IsDir() {
		return os.Open(name)
	}
	f, err := os.Open(filepath.Join(name, report.TraceFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, report.NoReport(name, report.TraceFile)
	}
	return f, err
}
