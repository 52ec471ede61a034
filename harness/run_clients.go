package harness

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"tribune/harness/internal/checker"
	"tribune/impl/host"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/detrt"
	"tribune/sim/trace"
)

func clientName(number int) string { return fmt.Sprintf("client%d", number) }

// isClient reports whether a name is that of a client, or looks like one.
func isClient(name string) bool {
	var number int
	_, err := fmt.Sscanf(name, "client%d", &number)
	return err == nil
}

// startClient starts a client that runs work. With System.Main, each client has its own package-level
// variables, such as http.DefaultClient, as each node does.
func (r *run) startClient(number int, work func(context.Context, *Client)) *sim.Node {
	name := clientName(number)
	n := r.world.Node(name)
	if n == nil {
		n = r.world.AddNode(sim.NodeConfig{Name: name, Addrs: r.system.addresses(1, number)})
	}
	r.startOn(n, number, r.withSession(work))
	return n
}

// startOn runs work as the process of a machine that is no node. number is its Client.Number.
func (r *run) startOn(n *sim.Node, number int, work func(context.Context, *Client)) {
	name := n.Name()
	begin := func(ctx context.Context, h host.Host) {
		c := &Client{Number: number, Name: name, Host: h, Nodes: r.system.Nodes, Draws: r.world.Stream("client " + name)}
		if isClient(name) {
			c.Nodes = r.system.serving()
		}
		c.At = c.Nodes[c.Rand().IntN(len(c.Nodes))]
		c.world, c.load = r.world, r.load
		work(ctx, c)
	}
	if r.system.Main != nil {
		inherited := []string{assertionOutput, detrt.TestingVariable + "=true"}
		n.Exec(sim.Main{Name: name, Inherited: inherited, Func: func() { begin(context.Background(), n.Host()) }})
		return
	}
	n.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		begin(ctx, h)
		return nil
	})
}

// runClient executes a client's operations, one after the other.
func (r *run) runClient(ctx context.Context, c *Client) {
	r.awaitStartup()
	// A client does not leave with a lock, which may never expire.
	for final := 0; final < finalOperations || c.session.holdsLock(); {
		time.Sleep(r.pause(c))
		if r.draining {
			final++
		}
		c.Operations++
		at := c.At
		o := r.perform(ctx, c, r.load.generate(c))
		if o.ServedBy != at {
			r.result.ChoosesNodes = true
		}
		c.pace.hasFailed = !succeeded(o)
		r.load.addWrites(ctx, c)
	}
}

// perform executes a generated operation, and adds it to the history. A write first waits for a comparison of the nodes.
func (r *run) perform(ctx context.Context, c *Client, o linearizability.Op) linearizability.Op {
	if checker.IsRead(o) || o.Kind == checker.ReadOnlyTxn {
		return r.appendHistory(r.execute(ctx, c, o))
	}
	if r.comparison.active {
		r.awaitComparison()
	}
	r.comparison.writes++
	o = r.appendHistory(r.execute(ctx, c, o))
	r.comparison.writes--
	r.load.noteWrite(c, o)
	return o
}

// execute executes an operation, and returns it with its response.
func (r *run) execute(ctx context.Context, c *Client, o linearizability.Op) linearizability.Op {
	if !utf8.ValidString(o.Key) || !utf8.ValidString(o.Value) { // JSON would make different values equal
		r.result.Broken = fmt.Sprintf("%s: an operation of Generate or Agree has key %q and value %q: "+
			"both must be UTF-8; encode binary data in hexadecimal", c.Name, o.Key, o.Value)
	}
	o.Client, o.ServedBy, o.Call = c.Number, c.At, r.world.Now()
	r.record(c.Name, c.At, string(o.Kind), o.Key, o.Value)
	ctx, cancel := context.WithTimeout(ctx, r.system.Timeout)
	err := r.load.do(ctx, c, &o)
	cancel()
	o.Return, o.Outcome = r.world.Now(), linearizability.OK
	if err != nil {
		o.Error, o.Outcome = err.Error(), linearizability.Unknown
		if errors.Is(err, ErrNotApplied) {
			o.Outcome = linearizability.Failed
		}
		c.At = c.Nodes[c.Rand().IntN(len(c.Nodes))]
	}
	r.record(c.Name, o.ServedBy, string(o.Kind), o.Key, "returns", string(o.Outcome), checker.DescribeResponse(o), o.Error)
	return o
}

// appendHistory adds an operation to the history, and returns it with its ID.
func (r *run) appendHistory(o linearizability.Op) linearizability.Op {
	o.ID = len(r.result.History)
	r.result.History = append(r.result.History, o)
	r.sampleResources()
	return o
}

// record records an operation in the trace, omitting empty fields.
func (r *run) record(client, node string, fields ...string) {
	parts := slices.DeleteFunc(fields, func(f string) bool { return f == "" })
	r.world.Recordf(trace.Op, client, node, "%s", strings.Join(parts, " "))
}
