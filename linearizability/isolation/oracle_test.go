package isolation

import "slices"

// An oracle decides a tiny history from the definitions of the levels, and shares no inference with Check. It tries each order of
// the commits, with and without each unknown one, and each place for the beginning of each transaction.
type oracle struct {
	Rules
	// hasRows allows what real databases do: a creation conflicts with no row that is gone again, creating and deleting a key may
	// be no write, and under read committed the deletion of a row that another has replaced may do nothing.
	hasRows bool
	history []Txn
	order   []int    // the indices of the transactions that have committed so far
	effects []effect // the empty state, and that of each of them
}

// The keys of a tiny history are a, b and c.
const tinyKeys = 3

func slot(key string) int     { return int(key[0] - 'a') }
func tinyKey(slot int) string { return string(rune('a' + slot)) }

// An effect is the state after a commit, and the keys that the commit has written.
type effect struct {
	state     [tinyKeys]string
	isWritten [tinyKeys]bool
}

// isPossible reports whether a database that keeps its promise can have a history.
func isPossible(history []Txn, rules Rules, hasRows bool) bool {
	o := oracle{Rules: rules, hasRows: hasRows, history: slices.Clone(history), effects: []effect{{}}}
	for i := range history {
		o.history[i].Steps = withoutScans(history[i].Steps)
	}
	return o.search()
}

// withoutScans replaces each scan with a get of each key in its range.
func withoutScans(steps []Step) (all []Step) {
	for _, s := range steps {
		if s.Action != Scan {
			all = append(all, s)
			continue
		}
		for k := slot(s.Key); k < slot(s.To); k++ {
			get := Step{Action: Get, Key: tinyKey(k)}
			if i := slices.IndexFunc(s.Entries, func(e Entry) bool { return e.Key == get.Key }); i >= 0 {
				get.Value = s.Entries[i].Value
			}
			all = append(all, get)
		}
	}
	return all
}

// search reports whether the order so far can be completed.
func (o *oracle) search() bool {
	isComplete := true
	for i := range o.history {
		t := &o.history[i]
		if t.hasFailed() || slices.Contains(o.order, i) {
			continue
		}
		isComplete = isComplete && !t.isAcknowledged()
		earliest, isReady := o.earliestBeginning(t)
		if !isReady {
			continue
		}
		for _, e := range o.possibleEffects(t, earliest) {
			o.order, o.effects = append(o.order, i), append(o.effects, e)
			if o.search() {
				return true
			}
			o.order, o.effects = o.order[:len(o.order)-1], o.effects[:len(o.effects)-1]
		}
	}
	return isComplete
}

// earliestBeginning returns the number of commits after which a transaction begins at the earliest. It reports false if one that
// it must see has not committed yet.
func (o *oracle) earliestBeginning(t *Txn) (commits int, isReady bool) {
	for i, u := range o.history {
		inRealTime := o.Order == RealTime && u.Return < t.Call
		inSession := o.Order == SessionOrder && u.Session == t.Session && u.ID < t.ID
		isSettled := t.Settled > 0 && u.Return < t.Settled
		if !u.isAcknowledged() || !(inRealTime || inSession || isSettled) {
			continue
		}
		at := slices.Index(o.order, i)
		if at < 0 {
			return 0, false
		}
		commits = max(commits, at+1)
	}
	return commits, true
}

// possibleEffects returns what a transaction can have done, if it commits next.
func (o *oracle) possibleEffects(t *Txn, earliest int) (all []effect) {
	add := func(e effect) {
		if !slices.Contains(all, e) {
			all = append(all, e)
		}
	}
	now := len(o.order)
	switch o.Level {
	case ReadCommitted:
		floor := [tinyKeys]int{earliest, earliest, earliest}
		o.runCommitted(t.Steps, effect{state: o.effects[now].state}, floor, [tinyKeys]int{}, add)
		return all
	case Serializable:
		earliest = now
	}
	for begin := earliest; begin <= now; begin++ {
		if e, canCommit := o.runOnSnapshot(t.Steps, begin); canCommit {
			add(e)
		}
	}
	return all
}

// runOnSnapshot runs steps on the state after some commits.
func (o *oracle) runOnSnapshot(steps []Step, begin int) (e effect, canCommit bool) {
	snapshot := o.effects[begin].state
	view := snapshot
	e.state = o.effects[len(o.order)].state
	for _, s := range steps {
		k := slot(s.Key)
		if s.Action != Get {
			view[k], e.isWritten[k] = s.Value, true
		} else if view[k] != s.Value {
			return e, false
		}
	}
	for k := range view {
		isNewRow := o.hasRows && snapshot[k] == ""
		if isNewRow && view[k] == "" {
			e.isWritten[k] = false
		}
		if !e.isWritten[k] {
			continue
		}
		hasConflict := slices.ContainsFunc(o.effects[begin+1:], func(other effect) bool { return other.isWritten[k] })
		isGoneAgain := isNewRow && e.state[k] == ""
		if hasConflict && !isGoneAgain {
			return e, false
		}
		e.state[k] = view[k]
	}
	return e, true
}

// runCommitted runs steps under read committed, and passes each possible effect to add. A read of a key may see any state from its
// floor on. found has the first state that explains the last read of each key.
func (o *oracle) runCommitted(steps []Step, e effect, floor, found [tinyKeys]int, add func(effect)) {
	for i, s := range steps {
		k := slot(s.Key)
		find := func(from int, matches func(value string) bool) int {
			for ; from < len(o.effects); from++ {
				if matches(o.effects[from].state[k]) {
					return from
				}
			}
			return -1
		}
		switch {
		case s.Action == Get && e.isWritten[k]:
			if e.state[k] != s.Value {
				return
			}
			continue
		case s.Action == Get:
			if found[k] = find(floor[k], func(value string) bool { return value == s.Value }); found[k] < 0 {
				return
			}
			continue
		case s.Action == Delete && !e.isWritten[k] && o.hasRows: // it may do nothing, if the row is gone or replaced
			next := floor
			isGone := find(found[k], func(value string) bool { return value == "" }) >= 0
			if !isGone { // later reads then show the new row
				next[k] = find(found[k], func(value string) bool { return value != o.effects[found[k]].state[k] })
			}
			if next[k] >= 0 {
				o.runCommitted(steps[i+1:], e, next, found, add)
			}
		}
		e.state[k], e.isWritten[k] = s.Value, true
	}
	add(e)
}
