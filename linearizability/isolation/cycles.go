package isolation

import (
	"cmp"
	"math"
	"slices"
)

// checkCycles reports short cycles, if there are any. It adds the edges step by step, so that a cycle is named after the least
// that it violates, and so that phantoms, which a user may accept, hide no other cycle.
func (c *check) checkCycles() {
	g := c.buildGraph()
	if _, hasCycle := g.view(selection{c.Level, true, true}).components(); !hasCycle {
		return
	}
	for _, hasPhantoms := range []bool{false, true} {
		for level := ReadCommitted; level <= c.Level; level++ {
			for _, hasOrder := range []bool{false, true} {
				g.view(selection{level, hasOrder, hasPhantoms}).findCycles(c.reportCycle)
			}
		}
	}
}

// components returns a number for each vertex, which is 0 if it lies on no cycle, and equal for those that share one.
//
// This is Tarjan's algorithm, with a stack of its own in place of recursion, since a path can have millions of vertices.
// That of gonum keeps its state in maps, and takes longer than the rest of the check.
func (v *view) components() (component []int32, hasCycle bool) {
	type frame struct {
		vertex   vertex
		nextEdge int32 // an index in v.out
		low      int32 // the least number that it reaches among the open vertices
	}
	const closed = math.MaxInt32 // the number of a vertex whose component is known
	component = make([]int32, v.vertices)
	number := make([]int32, v.vertices) // in the order of their discovery; 0: not yet
	var discovered int32
	var path []frame
	var open []vertex
	discover := func(x vertex) {
		discovered++
		number[x] = discovered
		path = append(path, frame{x, v.start[x], discovered})
		open = append(open, x)
	}
	// Most edges lead to later transactions, so the paths stay short if those come first.
	for root := v.firstMoment - 1; root >= 0; root-- {
		if number[root] == 0 {
			discover(root)
		}
		for len(path) > 0 {
			top := &path[len(path)-1]
			if top.nextEdge < v.start[top.vertex+1] {
				next := v.head(v.out[top.nextEdge])
				top.nextEdge++
				if number[next] == 0 {
					discover(next)
				} else {
					top.low = min(top.low, number[next])
				}
				continue
			}

			done := *top
			path = path[:len(path)-1]
			if done.low < number[done.vertex] { // it belongs to the component of an ancestor
				parent := &path[len(path)-1]
				parent.low = min(parent.low, done.low)
				continue
			}
			isAlone := open[len(open)-1] == done.vertex
			hasCycle = hasCycle || !isAlone
			for number[done.vertex] != closed {
				member := open[len(open)-1]
				open = open[:len(open)-1]
				number[member] = closed
				if !isAlone {
					component[member] = done.low
				}
			}
		}
	}
	return component, hasCycle
}

// findCycles reports cycles, the short ones first, and at least one if there is any. It cuts an edge of each, so that one defect
// gives one report.
func (v *view) findCycles(report func(cycle []*edge)) {
	const (
		maxWork   = 5_000_000 // edges to follow, for each limit of the length
		maxCycles = 200
	)
	component, hasCycle := v.components()
	if !hasCycle {
		return
	}
	s := search{view: v, component: component, reached: make([]int32, v.vertices), via: make([]int32, v.vertices)}
	cycles := 0
	for _, limit := range []int{2, 3, 4, 6, 10, v.vertices} {
		s.work = 0
		for start := vertex(0); start < v.firstMoment && s.work < maxWork && cycles < maxCycles; start++ {
			if component[start] == 0 {
				continue
			}
			cycle := s.shortestCycle(start, limit)
			if cycle == nil {
				continue
			}
			cycle = withSuspectFirst(innerLoop(cycle))
			v.cut(cycle[0])
			cycles++
			report(cycle)
		}
	}
}

// cut removes an edge from the graph, with those of the view that are parallel to it.
func (v *view) cut(e *edge) {
	for _, index := range v.edgesFrom(v.merged(e.from)) {
		if v.head(index) == v.merged(e.to) {
			v.edges[index].isCut = true
		}
	}
}

// innerLoop returns a part of a cycle that has each transaction once. A cycle may pass a commit, and later the beginning of the
// same transaction. What lies between them is a cycle too.
func innerLoop(cycle []*edge) []*edge {
	leaves := map[vertex]int{} // by the beginning of a transaction: the index of the edge that leaves it
	for i, e := range cycle {
		begin := e.from &^ 1
		if first, isRepeated := leaves[begin]; isRepeated {
			return cycle[first:i]
		}
		leaves[begin] = i
	}
	return cycle
}

// withSuspectFirst rotates a cycle, so that it begins with the edge that is most likely its defect.
func withSuspectFirst(cycle []*edge) []*edge {
	suspicion := func(e *edge) int {
		switch {
		case e.isPhantom:
			return 4
		case e.reason == missed:
			return 3
		case e.reason == overwrote:
			return 2
		case e.reason == sawWrite:
			return 1
		}
		return 0
	}
	suspect := slices.MaxFunc(cycle, func(a, b *edge) int { return cmp.Compare(suspicion(a), suspicion(b)) })
	i := slices.Index(cycle, suspect)
	return slices.Concat(cycle[i:], cycle[:i])
}

// A search is a series of breadth-first searches in a view.
type search struct {
	*view
	component []int32
	round     int32
	// By vertex: the last round that has reached it, and the index of the edge by which it did.
	reached, via []int32
	work         int
}

// shortestCycle returns the dependencies of a shortest cycle through start, or nil if each has more than limit.
// The edges of the reason within do not count, and are left out.
func (s *search) shortestCycle(start vertex, limit int) []*edge {
	s.round++
	var current, next []int32 // the edges that end a path of the current length, and of the next one
	follow := func(from vertex) {
		for _, index := range s.edgesFrom(from) {
			s.work++
			switch e := &s.edges[index]; {
			case e.isCut || s.component[s.head(index)] != s.component[start]:
			case e.reason == within:
				current = append(current, index)
			default:
				next = append(next, index)
			}
		}
	}
	follow(start)
	for length := 0; length <= limit && len(current)+len(next) > 0; length++ {
		for i := 0; i < len(current); i++ { // it grows meanwhile
			x := s.head(current[i])
			if s.reached[x] == s.round {
				continue
			}
			s.reached[x] = s.round
			s.via[x] = current[i]
			if x == start {
				return s.traceBack(start)
			}
			follow(x)
		}
		current, next = next, current[:0]
	}
	return nil
}

// traceBack returns the dependencies by which the last round has come back to start.
func (s *search) traceBack(start vertex) (cycle []*edge) {
	for x := start; ; {
		e := &s.edges[s.via[x]]
		if e.reason != within {
			cycle = append(cycle, e)
		}
		if x = s.merged(e.from); x == start {
			slices.Reverse(cycle)
			return cycle
		}
	}
}
