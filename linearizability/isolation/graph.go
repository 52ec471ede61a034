package isolation

import (
	"cmp"
	"slices"
	"time"
)

// The graph has two vertices for each transaction, its beginning and its commit. Most dependencies say that one transaction
// committed before another began. A read that misses a write says only that the reader began before the writer committed.
//
// Snapshot isolation holds if this graph has no cycle (Cerone and Gotsman, Analysing Snapshot Isolation, 2016). For
// serializability the two vertices are one, and read committed ignores missed writes. So each level needs one test for cycles,
// and no search for cycles of a certain shape.

// A vertex is the beginning of a transaction, its commit, or a moment. The moments come after those of all transactions.
type vertex int32

func beginOf(t *txn) vertex  { return vertex(2 * t.index) }
func commitOf(t *txn) vertex { return vertex(2*t.index + 1) }

// A reason says why an edge exists.
type reason uint8

const (
	within    reason = iota // from a beginning to its commit, or from a moment on
	sawWrite                // Adya's wr
	overwrote               // ww
	missed                  // rw
	inTime
	inSession
)

type edge struct {
	from, to  vertex
	cause     int32 // for sawWrite and missed an index in check.reads, and for overwrote one in check.orders
	reason    reason
	isPhantom bool // a scan has missed the creation of a key
	isCut     bool // it has been reported in a cycle
}

type graph struct {
	firstMoment vertex
	vertices    int
	edges       []edge
}

func (g *graph) add(from, to vertex, why reason, cause int) {
	g.edges = append(g.edges, edge{from: from, to: to, reason: why, cause: int32(cause)})
}

// buildGraph returns the graph of the committed transactions.
func (c *check) buildGraph() *graph {
	const edgesPerTxn, edgesPerRead = 4, 2 // seldom more
	g := &graph{firstMoment: vertex(2 * len(c.txns)), vertices: 2 * len(c.txns)}
	g.edges = make([]edge, 0, edgesPerTxn*len(c.txns)+edgesPerRead*len(c.reads)+len(c.orders))
	for i := range c.txns {
		if t := &c.txns[i]; t.isCommitted {
			g.add(beginOf(t), commitOf(t), within, 0)
		}
	}
	for i := range c.reads {
		c.addReadEdges(g, i)
	}
	for i, o := range c.orders {
		g.add(commitOf(o.first.writer), o.target(), overwrote, i)
	}
	c.addSessionEdges(g)
	c.addTimeEdges(g)
	return g
}

// addReadEdges adds the dependencies of the read with an index.
func (c *check) addReadEdges(g *graph, index int) {
	r := &c.reads[index]
	v := r.of
	if v == nil {
		return
	}
	if v.writer != nil {
		g.add(commitOf(v.writer), beginOf(r.by), sawWrite, index)
	}
	if c.Level == ReadCommitted {
		return
	}
	addMissed := func(w *version) {
		if w != nil && w.writer != r.by {
			g.add(beginOf(r.by), commitOf(w.writer), missed, index)
			g.edges[len(g.edges)-1].isPhantom = r.isMissingFromScan()
		}
	}
	addMissed(v.successor)
	if w := v.replacement(); w != v.successor {
		addMissed(w)
	}
	for _, w := range v.later {
		addMissed(w)
	}
}

func (r *read) isMissingFromScan() bool { return r.byScan && r.value == "" }

// target returns the vertex of the second writer that must follow the commit of the first. Two writers of a key do not
// overlap under snapshot isolation. But in PostgreSQL a new row does not conflict with one that came and went after its snapshot.
func (o order) target() vertex {
	w := o.second
	mayCreate := w.basis == nil || w.basis.value == ""
	if mayCreate && len(w.key.deletes) > 0 {
		return commitOf(w.writer)
	}
	return beginOf(w.writer)
}

func (c *check) addSessionEdges(g *graph) {
	if c.Order != SessionOrder {
		return
	}
	last := map[int]*txn{} // by session
	for i := range c.txns {
		t := &c.txns[i]
		if before := last[t.Session]; before != nil && t.isCommitted {
			g.add(commitOf(before), beginOf(t), inSession, 0)
		}
		if t.isAcknowledged() {
			last[t.Session] = t
		}
	}
}

// addTimeEdges adds a chain of moments, one for each response to a commit. With them, real time needs three edges for each
// transaction, and not one for each pair.
func (c *check) addTimeEdges(g *graph) {
	type response struct {
		at     time.Duration
		commit vertex
	}
	responses := make([]response, 0, len(c.txns))
	for i := range c.txns {
		if t := &c.txns[i]; t.isAcknowledged() {
			responses = append(responses, response{t.Return, commitOf(t)})
		}
	}
	slices.SortFunc(responses, func(a, b response) int { return cmp.Compare(a.at, b.at) })
	g.vertices += len(responses)
	for i, r := range responses {
		moment := g.firstMoment + vertex(i)
		g.add(r.commit, moment, inTime, 0)
		if i > 0 {
			g.add(moment-1, moment, within, 0)
		}
	}
	earlier := 0 // the responses before t.fresh
	for _, t := range c.byFreshness {
		for earlier < len(responses) && responses[earlier].at < t.fresh {
			earlier++
		}
		if t.isCommitted && earlier > 0 {
			g.add(g.firstMoment+vertex(earlier-1), beginOf(t), within, 0)
		}
	}
}

// A selection says which edges a view has.
type selection struct {
	level       Level
	hasOrder    bool // the edges of real time and of sessions
	hasPhantoms bool
}

// A view is a part of a graph, in a form that can be traversed.
type view struct {
	*graph
	selection
	// The indices of the edges that leave the vertex v are out[start[v]:start[v+1]].
	start, out []int32
}

func (g *graph) view(s selection) *view {
	v := &view{graph: g, selection: s, start: make([]int32, g.vertices+1)}
	for i := range g.edges {
		if e := &g.edges[i]; v.has(e) {
			v.start[v.merged(e.from)]++
		}
	}
	for i := range g.vertices { // each entry becomes the end of its edges, and moves back as they are filled in
		v.start[i+1] += v.start[i]
	}
	v.out = make([]int32, v.start[g.vertices])
	for i := len(g.edges) - 1; i >= 0; i-- {
		if e := &g.edges[i]; v.has(e) {
			from := v.merged(e.from)
			v.start[from]--
			v.out[v.start[from]] = int32(i)
		}
	}
	return v
}

func (v *view) has(e *edge) bool {
	switch {
	case e.isCut || v.merged(e.from) == v.merged(e.to):
		return false
	case e.reason == missed:
		return v.level > ReadCommitted && (v.hasPhantoms || !e.isPhantom)
	case e.reason == inTime || e.reason == inSession:
		return v.hasOrder
	}
	return true
}

// merged returns the vertex that stands for x in the view. Under serializability, a beginning stands for its commit too.
func (v *view) merged(x vertex) vertex {
	if v.level == Serializable && x < v.firstMoment {
		return x &^ 1
	}
	return x
}

func (v *view) edgesFrom(x vertex) []int32 { return v.out[v.start[x]:v.start[x+1]] }

// head returns the vertex to which the edge with an index leads.
func (v *view) head(index int32) vertex { return v.merged(v.edges[index].to) }
