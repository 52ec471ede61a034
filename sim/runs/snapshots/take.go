package snapshots

import (
	"encoding/json"
	"runtime"

	"tribune/sim"
)

// Query requests one part of the state of a node's program.
type Query struct {
	Part string // the name of the part, which is its key in Node.State
	// Ask passes the part to its callback. It runs on its own goroutine, and may block forever. Unless the node is
	// paused, that goroutine is in the node's process, since the result may depend on the node's clock. The result
	// is encoded once the world is idle: if Ask is still filling it in then, it is incomplete.
	Ask func(result func(any))
}

// pendingQuery is a query in progress.
type pendingQuery struct {
	Query
	node   int // its index in Snapshot.Nodes
	result any
	done   bool
}

// Take takes a snapshot of an idle world (sim.World.Settle). The function queries lists the queries for a
// running node. Take changes the world: a query may change counters, or block forever. The caller sets
// Snapshot.Events and Snapshot.Fingerprint.
func Take(w *sim.World, queries func(*sim.Node) []Query) Snapshot {
	// Dump the goroutines first, since the queries start new ones.
	snapshot := Snapshot{At: w.Now(), Goroutines: goroutines()}
	var all []*pendingQuery
	for i, n := range w.Nodes() {
		node := Node{
			Name: n.Name(), Running: n.Running(), Paused: n.Paused(), Starts: n.Starts(), Clock: n.Clock(),
			Files: n.Disk().Inventory(), Sockets: n.Sockets(),
		}
		if err := n.Err(); err != nil {
			node.Err = err.Error()
		}
		if node.Running {
			for _, q := range queries(n) {
				p := &pendingQuery{Query: q, node: i}
				p.start(n)
				all = append(all, p)
			}
		}
		snapshot.Nodes = append(snapshot.Nodes, node)
	}
	w.Settle()
	for _, p := range all {
		node := &snapshot.Nodes[p.node]
		if node.State == nil {
			node.State = map[string]json.RawMessage{}
		}
		p.store(node)
	}
	return snapshot
}

// start runs the query on the node. The goroutines of a paused node do not run, but its memory can be read.
func (p *pendingQuery) start(n *sim.Node) {
	f := func() {
		p.Ask(func(v any) { p.result = v })
		p.done = true
	}
	if n.Paused() || !n.Go(f) {
		go f()
	}
}

// store adds the result, if any, to Node.State, and lists the part in Node.Silent if the query has not completed.
func (p *pendingQuery) store(node *Node) {
	if !p.done {
		node.Silent = append(node.Silent, p.Part)
	}
	if p.result == nil {
		return
	}
	text, err := json.Marshal(p.result)
	if err != nil {
		text, _ = json.Marshal(err.Error()) // a string can be encoded
	}
	node.State[p.Part] = text
}

// goroutines dumps all goroutines.
func goroutines() string {
	for size := 1 << 20; ; size *= 2 {
		b := make([]byte, size)
		if n := runtime.Stack(b, true); n < size {
			return string(b[:n])
		}
	}
}
