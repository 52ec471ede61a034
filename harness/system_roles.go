package harness

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"tribune/sim"
	"tribune/sim/runs/snapshots"
)

// State is the state that a node's program reports.
type State struct {
	// Role is the node's role now, such as "leader"; "" for none. The run's HTML page shows it, and faults may
	// target it if it is in System.Roles.
	Role string
	// Term is the number of the role's term, such as raft's; 0 for roles without terms.
	Term uint64
	// Details are shown by the debugger: a string, or any value that encoding/json can encode.
	Details any
}

// roles records which nodes have which roles.
type roles struct {
	world     *sim.World
	system    System
	reports   map[string]*report // the latest report of each node
	announced []announcement     // since the last poll
	intervals []RoleInterval     // Until is 0 for roles that are still held
	overlaps  []overlap          // of the roles of System.Exclusive, at the last poll
}

// report is the result of a call of System.State, which may still be pending.
type report struct {
	incarnation int // the process that was queried, see sim.Node.Starts
	pending     bool
	state       State
}

// poll updates the roles.
func (r *roles) poll() {
	at := r.world.Now()
	if r.system.State != nil {
		for _, name := range r.system.ownNodes() {
			r.query(r.world.Node(name))
		}
		time.Sleep(time.Nanosecond) // by then every query that does not block has returned
	} else {
		r.takeOver()
	}
	var current []RoleInterval
	for _, role := range r.system.topology().Roles {
		if get := r.system.Roles[role.Name]; get != nil {
			if node := get(); node != "" {
				current = append(current, RoleInterval{Role: role.Name, Node: node})
			}
		}
	}
	for _, name := range r.system.Nodes {
		if rep := r.reports[name]; rep != nil && rep.state.Role != "" {
			current = append(current, RoleInterval{Role: rep.state.Role, Node: name, Term: rep.state.Term})
		}
	}
	r.update(at, current)
	r.checkExclusive(at)
}

// query requests the state of a node. A paused or blocked node keeps its last reported state.
func (r *roles) query(n *sim.Node) {
	last := r.reports[n.Name()]
	switch {
	case !n.Running():
		delete(r.reports, n.Name())
		return
	case last == nil || last.incarnation != n.Starts():
		last = &report{incarnation: n.Starts()}
		r.reports[n.Name()] = last
	case last.pending || n.Paused():
		return
	}
	last.pending = true
	n.Go(func() {
		last.state = r.system.State(n.Name())
		last.pending = false
	})
}

// update ends the roles that are over, and begins the new ones. A process that was restarted begins a new interval.
func (r *roles) update(at time.Duration, current []RoleInterval) {
	for i := range current {
		if n := r.world.Node(current[i].Node); n != nil {
			current[i].incarnation = n.Starts()
		}
	}
	same := func(a RoleInterval) func(RoleInterval) bool {
		return func(b RoleInterval) bool {
			return a.Role == b.Role && a.Node == b.Node && a.Term == b.Term && a.incarnation == b.incarnation
		}
	}
	for i, iv := range r.intervals {
		if iv.Until != 0 {
			continue
		}
		if j := slices.IndexFunc(current, same(iv)); j >= 0 {
			current = slices.Delete(current, j, j+1)
		} else {
			r.intervals[i].Until = at
		}
	}
	for _, iv := range current {
		iv.At = at
		r.intervals = append(r.intervals, iv)
	}
}

// holder returns the node that has a role, in the latest term if there are several; "" for none.
func (r *roles) holder(role string) string {
	if get := r.system.Roles[role]; get != nil {
		return get()
	}
	latest := RoleInterval{}
	for _, iv := range r.intervals {
		if iv.Role == role && iv.Until == 0 &&
			cmp.Or(cmp.Compare(iv.Term, latest.Term), cmp.Compare(iv.At, latest.At)) >= 0 {
			latest = iv
		}
	}
	return latest.Node
}

// end ends the open intervals, and returns all intervals.
func (r *roles) end() []RoleInterval {
	r.update(r.world.Now(), nil)
	return r.intervals
}

// stateKey is the key of a node's state in the debugger.
const stateKey = "state"

// Queries implements runs.System: it returns the debugger's queries for the state of a node.
func (r *run) Queries(n *sim.Node) []snapshots.Query {
	if r.system.State == nil || !slices.Contains(r.system.ownNodes(), n.Name()) {
		return nil
	}
	return []snapshots.Query{{Part: stateKey, Ask: func(respond func(any)) {
		if !n.Paused() || r.system.Main == nil {
			respond(r.system.State(n.Name()).encoded())
		} else if last := r.roles.reports[n.Name()]; last != nil {
			// The package-level variables of a paused process cannot be read.
			respond(last.state.encoded())
		}
	}}}
}

// encoded returns s with Details replaced by its JSON encoding, or by the encoding error as a JSON string. Unless the
// node is paused, it runs in the node's process, since Details may refer to memory that only that process can read.
func (s State) encoded() State {
	text, err := json.Marshal(s.Details)
	if err != nil {
		text, _ = json.Marshal(err.Error()) // a string can be encoded
	}
	s.Details = json.RawMessage(text)
	return s
}
