package harness

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// doStore implements Store.Do.
func doStore(ctx context.Context, c *Client, o *linearizability.Op) error {
	s := c.session
	if s == nil || s.pending != nil {
		return s.do(ctx, o)
	}
	// The operation is a request of System.Agree. The store's revision tells a node that lags from one that has diverged.
	g := s.generator.(*storeGenerator)
	read := Read{Key: o.Key, Local: true}
	if !slices.Contains(g.keys, o.Key) {
		read.Key, read.Prefix = commonPrefix(g.keys), true
	}
	next := g.readRequest(read)
	s.pending, o.Mode = &next, next.op.Mode
	err := s.do(ctx, o)
	if err == nil {
		o.Seen, o.SeenAt = describeResults(next.detail.Txn.Then), uint64(next.detail.Position)
	}
	return err
}

func (g *storeGenerator) readRequest(r Read) request {
	o := linearizability.Op{Kind: linearizability.Get, Key: r.Key}
	keys := []string{r.Key}
	if r.Prefix {
		o.Key, keys = allKeys(g.keys), g.keys
	}
	if r.Revision > 0 {
		o.Key += fmt.Sprintf(" at revision %d", r.Revision)
	}
	if r.Local {
		o.Mode = checker.Local
	}
	t := &checker.Txn{}
	for _, key := range keys {
		t.Then = append(t.Then, checker.Step{Kind: linearizability.Get, Key: key, At: r.Revision})
	}
	send := func(ctx context.Context, conn connection, o *linearizability.Op, d *checker.Detail) error {
		node := g.run.world.Node(o.ServedBy)
		life := node.Starts()
		entries, revision, err := g.store.get(ctx, conn, r)
		if err != nil {
			return err
		}
		if node.Starts() == life { // otherwise it is unknown which process has responded
			o.Life = life
		}
		result := TxnResult{Succeeded: true, Revision: revision}
		for range keys {
			result.Steps = append(result.Steps, StepResult{Entries: entries})
		}
		g.adopt(result, o, d)
		return nil
	}
	return request{o, checker.Detail{Txn: t}, send}
}

// writeRequest returns the request for a put, delete, cas or txn.
func (g *storeGenerator) writeRequest(kind linearizability.Kind, t checker.Txn) request {
	o := linearizability.Op{Kind: kind, Key: t.Then[0].Key, Value: t.Then[0].Value}
	switch kind {
	case linearizability.CAS:
		o.Index = uint64(t.If[0].Revision)
	case checker.Transact:
		o.Key, o.Value = describeTxn(t), ""
	}
	send := func(ctx context.Context, conn connection, o *linearizability.Op, d *checker.Detail) error {
		txn := Txn{Then: exportSteps(t.Then), Else: exportSteps(t.Else)}
		for _, c := range t.If {
			txn.If = append(txn.If, Condition(c))
		}
		result, err := g.store.write(ctx, conn, kind, txn)
		if err == nil {
			g.adopt(result, o, d)
		}
		return err
	}
	return request{o, checker.Detail{Txn: &t}, send}
}

func exportSteps(steps []checker.Step) (all []Step) {
	for _, s := range steps {
		all = append(all, Step{Kind: s.Kind, Key: s.Key, Value: padded(s.Value), Revision: s.At})
	}
	return all
}

// adopt fills in the response of a read or write, and updates what the clients know.
func (g *storeGenerator) adopt(result TxnResult, o *linearizability.Op, d *checker.Detail) {
	steps := d.Txn.Branch(result.Succeeded)
	if len(result.Steps) != len(steps) {
		g.run.result.Broken = fmt.Sprintf("the Store's Txn returned %d Steps for %q, and Succeeded is %t: want %d, "+
			"one for each step that was executed", len(result.Steps), o.Key, result.Succeeded, len(steps))
		return
	}
	for i, r := range result.Steps {
		step := &steps[i]
		modified := int64(0)
		switch step.Kind {
		case linearizability.Put:
			modified = result.Revision
		case linearizability.Delete:
			step.Found = r.Deleted
		default:
			if j := slices.IndexFunc(r.Entries, func(e Entry) bool { return e.Key == step.Key }); j >= 0 {
				e := r.Entries[j]
				step.Found, step.Value, step.Modified = true, nameOf(e.Value), e.Revision
				modified = e.Revision
				g.requireRevision("an Entry", e.Key, e.Revision)
			}
		}
		if step.At == 0 && o.Mode != checker.Local {
			g.modified[step.Key] = modified
		}
		g.latest = max(g.latest, modified)
	}
	g.latest = max(g.latest, result.Revision)
	d.Position = result.Revision
	o.Done, o.Found = result.Succeeded, true
	o.Seen = describeResults(steps)
	if !result.Succeeded {
		o.Seen = strings.TrimSpace("refused " + o.Seen)
	}
	if result.Revision > 0 {
		o.Seen = strings.TrimSpace(fmt.Sprintf("%s (revision %d)", o.Seen, result.Revision))
	}
}

// requireRevision ends the run with an error if the adapter has left out the revision of a change.
func (g *storeGenerator) requireRevision(what, key string, revision int64) {
	if revision <= 0 {
		g.run.result.Broken = fmt.Sprintf("the Store returned %s for %s with Revision %d: set it to the revision of "+
			"the write, which is positive", what, key, revision)
	}
}

func (g *storeGenerator) compactRequest(revision int64) request {
	return request{
		op:     linearizability.Op{Kind: checker.Compact, Key: fmt.Sprintf("at revision %d", revision)},
		detail: checker.Detail{Revision: revision},
		send: func(ctx context.Context, conn connection, _ *linearizability.Op, _ *checker.Detail) error {
			return g.store.compact(ctx, conn, revision)
		},
	}
}

func (g *storeGenerator) stream(ctx context.Context, conn connection, s checker.Stream,
	deliver func([]checker.Item, int64)) error {
	w := Watch{Key: s.Key, Revision: s.From}
	if s.Key == "" {
		w.Key, w.Prefix = commonPrefix(g.keys), true
	}
	return g.store.watch(ctx, conn, w, func(r WatchResponse) {
		var items []checker.Item
		for _, e := range r.Events {
			isOurs := slices.Contains(g.keys, e.Key) || g.load.isOld(e.Key)
			if w.Prefix && !isOurs {
				continue // the program may have keys of its own
			}
			g.requireRevision("an Event", e.Key, e.Revision)
			item := checker.Item{Position: e.Revision, Key: e.Key, Deleted: e.Deleted}
			if !e.Deleted {
				item.Value = nameOf(e.Value)
			}
			items = append(items, item)
		}
		if g.coalesces { // the response is a difference of two states, which has no order
			slices.SortStableFunc(items, func(a, b checker.Item) int { return cmp.Compare(a.Position, b.Position) })
		}
		deliver(items, r.Progress)
	})
}

func (g *storeGenerator) describeStream(s checker.Stream) (linearizability.Kind, string) {
	key := s.Key
	if key == "" {
		key = allKeys(g.keys)
	}
	if s.Now {
		return checker.Watch, key + " from now"
	}
	return checker.Watch, fmt.Sprintf("%s from revision %d", key, s.From)
}

// describeTxn returns a text such as {if x@3 then put x=client1-2, get y else delete x}.
func describeTxn(t checker.Txn) string {
	steps := func(steps []checker.Step) string {
		var parts []string
		for _, s := range steps {
			text := fmt.Sprintf("%s %s", s.Kind, s.Key)
			if s.Kind == linearizability.Put {
				text += "=" + s.Value
			}
			if s.At > 0 {
				text += fmt.Sprintf(" at revision %d", s.At)
			}
			parts = append(parts, text)
		}
		return strings.Join(parts, ", ")
	}
	text := steps(t.Then)
	if len(t.Else) > 0 {
		text += " else " + steps(t.Else)
	}
	var conditions []string
	for _, c := range t.If {
		conditions = append(conditions, fmt.Sprintf("%s@%d", c.Key, c.Revision))
	}
	if len(conditions) > 0 {
		text = "if " + strings.Join(conditions, " and ") + " then " + text
	}
	return "{" + text + "}"
}

// describeResults returns a text such as "x=client1-2@3, no y, deleted z".
func describeResults(steps []checker.Step) string {
	var parts []string
	for _, s := range steps {
		switch {
		case s.Kind == linearizability.Put:
		case !s.Found:
			parts = append(parts, "no "+s.Key)
		case s.Kind == linearizability.Delete:
			parts = append(parts, "deleted "+s.Key)
		default:
			parts = append(parts, checker.Item{Position: s.Modified, Key: s.Key, Value: s.Value}.String())
		}
	}
	return strings.Join(parts, ", ")
}
