package look

import (
	"encoding/json"
	"runtime"

	"tribune/sim"
)

// Question is a query to the program of a node for a part of its state.
type Question struct {
	Part string
	// Ask passes the part to its callback. It runs on its own goroutine in the node's process, since the
	// result may depend on the node's clock, and may block forever. The result is encoded once the world is
	// idle: if Ask is still filling it in then, it is incomplete.
	Ask func(result func(any))
}

// pendingQuery is a query in progress.
type pendingQuery struct {
	Question
	node   int // its index in Seen.Nodes
	result any
	done   bool
}

// Take takes a snapshot of an idle world (sim.World.Settle). Questions lists the queries to the program of a
// running node; nil: none. The snapshot changes the world: a query may change counters, or block forever.
func Take(w *sim.World, questions func(*sim.Node) []Question) Seen {
	// Goroutines first, since the queries start some.
	seen := Seen{At: w.Now(), Goroutines: goroutines()}
	var all []*pendingQuery
	for i, n := range w.Nodes() {
		node := Node{
			Name: n.Name(), Running: n.Running(), Paused: n.Paused(), Starts: n.Starts(), Clock: n.Clock(),
			Files: n.Disk().Inventory(), Sockets: n.Stack().Sockets(),
		}
		if err := n.Err(); err != nil {
			node.Err = err.Error()
		}
		if node.Running {
			for _, q := range questions(n) {
				a := &pendingQuery{Question: q, node: i}
				a.start(n)
				all = append(all, a)
			}
		}
		seen.Nodes = append(seen.Nodes, node)
	}
	w.Settle()
	for _, a := range all {
		node := &seen.Nodes[a.node]
		if node.State == nil {
			node.State = map[string]json.RawMessage{}
		}
		a.keep(node)
	}
	return seen
}

// start runs the query on the node. The goroutines of a paused node do not run, but its memory can be read.
func (a *pendingQuery) start(n *sim.Node) {
	f := func() {
		a.Ask(func(v any) { a.result = v })
		a.done = true
	}
	if n.Paused() || !n.Go(f) {
		go f()
	}
}

// keep adds the result to the node's state.
func (a *pendingQuery) keep(to *Node) {
	if !a.done {
		to.Silent = append(to.Silent, a.Part)
	}
	if a.result == nil {
		return
	}
	text, err := json.Marshal(a.result)
	if err != nil {
		text, _ = json.Marshal(err.Error()) // a string can be encoded
	}
	to.State[a.Part] = text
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
