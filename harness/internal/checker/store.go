package checker

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"tribune/linearizability"
)

// The anomalies of a store, besides those of streams and of package linearizability.
const (
	RevisionWentBack linearizability.AnomalyKind = "revision that went back"
	TwoStates        linearizability.AnomalyKind = "two states of one revision"
	TwoRevisions     linearizability.AnomalyKind = "two revisions of one write"
	WrongCondition   linearizability.AnomalyKind = "wrong result of a condition"
)

// Local is the Mode of a read that a node serves from its own copy of the data.
const Local = "local"

// Txn is a read or write of a store, in the form of a transaction. Op.Done says which branch it took. No key occurs
// twice in a branch.
type Txn struct {
	If   []Condition `json:",omitempty"`
	Then []Step      `json:",omitempty"`
	Else []Step      `json:",omitempty"`
}

// Branch returns the steps that are taken if the conditions hold, or if they do not.
func (t *Txn) Branch(held bool) []Step {
	if held {
		return t.Then
	}
	return t.Else
}

// A Condition holds if the key was last written at Revision or, if that is 0, does not exist.
type Condition struct {
	Key      string
	Revision int64
}

// A Step is a get, put or delete of one key, with its result.
type Step struct {
	Kind     linearizability.Kind
	Key      string
	Value    string `json:",omitempty"` // that a put writes, or that a get found
	At       int64  `json:",omitempty"` // the revision at which a get reads; 0: the latest
	Found    bool   `json:",omitempty"` // the key of a get or a delete existed
	Modified int64  `json:",omitempty"` // the revision at which the value that a get found was written
}

// A commit is a write whose revision is known, from its own response or from a client that saw one of its values.
type commit struct {
	writer   *Op
	held     bool // the branch that it took
	revision int64
	source   *Op // shows the revision
}

// A put is the step of an operation that writes a value.
type put struct {
	writer *Op
	held   bool // its branch
}

// StoreRules are the promises in which stores differ.
type StoreRules struct {
	// Coalesces lets a watch skip a change that a later one of its key replaces. A deletion in a watch then says only
	// that the key is absent at that revision.
	Coalesces bool
	// CompactsItself lets the store discard its history without a request.
	CompactsItself bool
}

// store is the state of the check of a store.
type store struct {
	Run
	StoreRules
	ops        []*Op
	puts       map[keyValue]put
	commits    map[*Op]commit
	byRevision map[int64]commit
	// events are the known changes of the keys. blind are deletes by commits without a response: the key is
	// absent afterwards, but may have been before.
	events, blind []fact
	deletions     map[slot]bool // those among events
	// uncertain has the operations that may have put or deleted a key at an unknown revision, in the order of their calls.
	uncertain map[access][]*Op
	known     highWater           // the revisions that clients have seen
	keys      map[string]timeline // what is known about each key
	lastReads map[Condition]*Op   // for each entry, the last call of a linearizable read that found it current

	contradictions findings // in the store's data
	others         findings
}

type access struct {
	kind linearizability.Kind
	key  string
}

// Store checks the history of a store with revisions, which is empty at first. Each write that changes a key must have a
// revision of its own.
func Store(run Run, rules StoreRules) Result {
	s := &store{Run: run, StoreRules: rules, ops: pointers(run.History), puts: map[keyValue]put{}, commits: map[*Op]commit{},
		byRevision: map[int64]commit{}, deletions: map[slot]bool{}, uncertain: map[access][]*Op{},
		keys: map[string]timeline{}, lastReads: map[Condition]*Op{}}
	s.indexWrites()
	s.indexReads()
	s.learnFromValues()
	s.findUncertainWrites()
	if !s.Coalesces {
		s.learnFromDeletions()
	}
	// Of contradictions that are proven by the same response, the first is reported. A revision that went back explains
	// why the revision has two states.
	wentBack := s.checkRealTime()
	s.contradictions = append(wentBack, s.contradictions...)
	s.checkReads()
	consistent := len(s.contradictions)+len(s.others) == 0 // the checks below concern nothing that the search covers

	s.checkConditions()
	s.checkCompactions()
	s.checkWatches()
	s.checkLocalReads()
	r := Result{Anomalies: s.withoutConsequences(s.contradictions, s.others)}
	r.Contradictory = slices.ContainsFunc(s.contradictions, func(f finding) bool {
		return f.Kind != WrongCondition || !s.accepts(f) // see cause.explains
	})
	if consistent {
		s.search(&r)
	}
	return r
}

func (s *store) checkWatches() {
	var rules streamRules
	if s.Coalesces {
		rules.maySkip = s.isCoalesced
	}
	s.others = append(s.others, checkStreams(readStreams(s.Run, s.ops, rules), s.events)...)
}

// isCoalesced reports whether a watch that coalesces may pass a change with the response next, without delivering it.
func (s *store) isCoalesced(watch *streamCheck, change fact, next *Op) bool {
	if change.Deleted {
		// Such a watch compares states, so it notices only the end of an entry that it has delivered, and may date it later.
		last, delivered := watch.lastItems[change.Key]
		if !delivered || last.Deleted || last.Position > change.Position {
			return true
		}
	}
	return s.isReplaced(change.Key, change, next.Return) || s.mayBeReplaced(change.Key, change, next.Return)
}

// indexWrites records who writes each value, and the commits that were acknowledged with their revision.
func (s *store) indexWrites() {
	for _, o := range s.ops {
		if o.Txn == nil {
			continue
		}
		for _, held := range []bool{true, false} {
			for _, step := range o.Txn.Branch(held) {
				if step.Kind == linearizability.Put {
					s.puts[keyValue{step.Key, step.Value}] = put{o, held}
				}
			}
		}
		if o.succeeded() && o.Position > 0 && slices.ContainsFunc(o.Txn.Branch(o.Done), changes) {
			s.commit(commit{writer: o, held: o.Done, revision: o.Position, source: o})
		}
	}
}

// changes reports whether a step with a result has changed its key.
func changes(step Step) bool {
	return step.Kind == linearizability.Put || step.Kind == linearizability.Delete && step.Found
}

func (s *store) commit(c commit) {
	s.commits[c.writer] = c
	if other, taken := s.byRevision[c.revision]; taken {
		s.contradictions.add(TwoStates, "", []*Op{c.source, c.writer, other.source, other.writer},
			"revision %d is that of %v, and of %v", c.revision, c.writer, other.writer)
		return
	}
	s.byRevision[c.revision] = c
	for _, step := range c.writer.Txn.Branch(c.held) {
		deleted := step.Kind == linearizability.Delete
		f := fact{Item{Position: c.revision, Key: step.Key, Value: step.Value, Deleted: deleted}, c.source}
		switch {
		case changes(step):
			s.events = append(s.events, f)
			s.deletions[f.slot()] = deleted
		case deleted && !c.writer.succeeded():
			s.blind = append(s.blind, f)
		}
	}
}

// items returns the values and deletions that an operation has seen, each with the revision of its write.
func items(o *Op) (all []Item) {
	if o.Delivery != nil {
		return o.Delivery.Items
	}
	if o.Txn == nil || !o.succeeded() {
		return nil
	}
	for _, step := range o.Txn.Branch(o.Done) {
		if step.Kind == linearizability.Get && step.Found {
			all = append(all, Item{Position: step.Modified, Key: step.Key, Value: step.Value})
		}
	}
	return all
}

// learnFromValues traces each value that was seen to its write, which gives that write a revision.
func (s *store) learnFromValues() {
	for _, o := range s.ops {
		for _, item := range items(o) {
			p := s.puts[keyValue{item.Key, item.Value}]
			if item.Deleted || !s.contradictions.checkOrigin(item.Key, item.Value, o, p.writer) {
				continue
			}
			c, known := s.commits[p.writer]
			switch {
			case p.writer.succeeded() && p.writer.Done != p.held, known && c.held != p.held:
				s.contradictions.add(FailedWrite, item.Key, []*Op{o, p.writer, c.source},
					"%v got %v, but the conditions of %v had ruled out that write", o, item, p.writer)
			case !known:
				s.commit(commit{writer: p.writer, held: p.held, revision: item.Position, source: o})
			case c.revision != item.Position:
				s.contradictions.add(TwoRevisions, item.Key, []*Op{o, c.source, p.writer},
					"%v got %v, but %v shows that write at revision %d", o, item, c.source, c.revision)
			}
		}
	}
}

// possibleWrites returns the steps by which an operation may have changed the store at an unknown revision.
func (s *store) possibleWrites(o *Op) []Step {
	if _, known := s.commits[o]; known || o.Txn == nil || o.Outcome == linearizability.Failed {
		return nil
	}
	if o.succeeded() {
		return slices.DeleteFunc(slices.Clone(o.Txn.Branch(o.Done)), func(step Step) bool { return !changes(step) })
	}
	return slices.DeleteFunc(slices.Concat(o.Txn.Then, o.Txn.Else), func(step Step) bool {
		return step.Kind == linearizability.Get
	})
}

func (s *store) findUncertainWrites() {
	for _, o := range s.ops {
		for _, step := range s.possibleWrites(o) {
			a := access{step.Kind, step.Key}
			s.uncertain[a] = append(s.uncertain[a], o)
		}
	}
	for writes := range maps.Values(s.uncertain) {
		slices.SortStableFunc(writes, func(a, b *Op) int { return cmp.Compare(a.Call, b.Call) })
	}
}

// mayHaveSeen reports whether an operation may have seen a put or a delete of a key whose revision is unknown.
func (s *store) mayHaveSeen(o *Op, kind linearizability.Kind, key string) bool {
	writes := s.uncertain[access{kind, key}]
	return len(writes) > 0 && writes[0].Call <= s.evaluatedBy(o)
}

// evaluatedBy returns a time by which the store had evaluated an operation. One with an unknown outcome may take effect
// after its return, but not after a client has seen its write.
func (s *store) evaluatedBy(o *Op) time.Duration {
	if c, committed := s.commits[o]; committed {
		return c.source.Return
	}
	return o.Return
}

// learnFromDeletions adds the deletions that only watches show. They have no value that would identify their write.
func (s *store) learnFromDeletions() {
	for _, o := range s.ops {
		for _, item := range items(o) {
			if !item.Deleted || s.deletions[item.slot()] {
				continue
			}
			c, taken := s.byRevision[item.Position]
			switch {
			case taken && !slices.ContainsFunc(s.blind, func(f fact) bool { return f.Item == item }):
				s.contradictions.add(TwoStates, item.Key, []*Op{o, c.source, c.writer},
					"%v got %v, but that revision belongs to %v", o, item, c.writer)
			case !taken && !s.mayHaveSeen(o, linearizability.Delete, item.Key):
				s.contradictions.add(linearizability.NeverWritten, item.Key, []*Op{o},
					"%v got %v, but no client's delete can have that revision", o, item)
			default:
				s.events = append(s.events, fact{item, o})
				s.deletions[item.slot()] = true
			}
		}
	}
}

// checkRealTime checks that no operation has a lower revision than one that a client knew before its call, and that a
// write has a higher one. It returns the writes that fail; reads that fail leave the store's data intact.
func (s *store) checkRealTime() (wentBack findings) {
	for _, o := range s.ops {
		if o.succeeded() {
			s.known.raise(o.Position, o)
		}
		for _, item := range items(o) {
			s.known.raise(item.Position, o)
		}
	}
	for _, o := range s.ops {
		m, ok := s.known.before(o.Call)
		c, committed := s.commits[o]
		switch {
		case !ok || o.Txn == nil || o.Mode == Local:
		case committed && c.revision <= m.number:
			wentBack.add(RevisionWentBack, "", []*Op{c.source, o, m.op}, "%v has revision %d, but %v had shown revision %d",
				o, c.revision, m.op, m.number)
		case o.succeeded() && o.Position > 0 && o.Position < m.number:
			s.others.add(linearizability.StaleRead, "", []*Op{o, m.op}, "%v returned revision %d, but %v had shown revision %d",
				o, o.Position, m.op, m.number)
		}
	}
	return wentBack
}

// timeline is what is known about one key. Both lists are sorted by revision.
type timeline struct {
	changes  []fact
	absences []fact // revisions at which operations found no entry
}

// countUpTo returns the number of facts up to a revision.
func countUpTo(facts []fact, revision int64) int {
	i, _ := slices.BinarySearchFunc(facts, revision+1, func(f fact, r int64) int { return cmp.Compare(f.Position, r) })
	return i
}

// latest returns the last fact up to a revision. If there is none, it returns the state of an empty store.
func latest(facts []fact, revision int64) fact {
	i := countUpTo(facts, revision)
	if i == 0 {
		return fact{Item: Item{Deleted: true}}
	}
	return facts[i-1]
}

// An observation is the state of a key at a revision, according to one step or condition.
type observation struct {
	op       *Op
	source   *Op // shows the revision of op
	key      string
	at       int64
	found    bool
	modified int64 // 0 if unknown
	kind     linearizability.AnomalyKind
}

// evaluatedAt returns the revision whose state an operation has read and the branch that it took. The revision is
// negative if it is unknown.
func (s *store) evaluatedAt(o *Op) (revision int64, held bool) {
	if c, ok := s.commits[o]; ok {
		return c.revision - 1, c.held
	}
	if o.succeeded() && o.Position > 0 {
		return o.Position, o.Done
	}
	return -1, o.Done
}

// observations returns what the steps and the fulfilled conditions of an operation say about their keys.
func (s *store) observations(o *Op) (all []observation) {
	at, held := s.evaluatedAt(o)
	source := s.commits[o].source
	if held && at >= 0 {
		for _, c := range o.Txn.If {
			all = append(all, observation{o, source, c.Key, at, c.Revision > 0, c.Revision, WrongCondition})
		}
	}
	if !o.succeeded() {
		return all
	}
	for _, step := range o.Txn.Branch(held) {
		if at := cmp.Or(step.At, at); step.Kind != linearizability.Put && at >= 0 {
			all = append(all, observation{o, source, step.Key, at, step.Found, step.Modified, TwoStates})
		}
	}
	return all
}

// absences returns what the deletions in a response of a coalescing watch say about their keys.
func absences(o *Op) (all []observation) {
	for _, item := range o.Delivery.Items {
		if item.Deleted {
			all = append(all, observation{op: o, key: item.Key, at: item.Position, kind: TwoStates})
		}
	}
	return all
}

// indexReads fills in s.lastReads.
func (s *store) indexReads() {
	for _, o := range s.ops {
		if o.Txn == nil || !o.succeeded() || o.Mode == Local {
			continue
		}
		for _, step := range o.Txn.Branch(o.Done) {
			if step.Kind != linearizability.Get || !step.Found || step.At > 0 {
				continue
			}
			entry := Condition{step.Key, step.Modified}
			if last := s.lastReads[entry]; last == nil || o.Call > last.Call {
				s.lastReads[entry] = o
			}
		}
	}
}

// checkReads fills in s.keys, and checks all reads and fulfilled conditions against the changes that are known.
func (s *store) checkReads() {
	keys := s.keys
	for _, f := range slices.Concat(s.events, s.blind) {
		t := keys[f.Key]
		t.changes = append(t.changes, f)
		keys[f.Key] = t
	}
	var all []observation
	for _, o := range s.ops {
		switch {
		case o.Txn != nil:
			all = append(all, s.observations(o)...)
		case o.Delivery != nil && s.Coalesces:
			all = append(all, absences(o)...)
		}
	}
	for _, v := range all {
		if !v.found {
			t := keys[v.key]
			t.absences = append(t.absences, fact{Item{Position: v.at, Key: v.key, Deleted: true}, v.op})
			keys[v.key] = t
		}
	}
	byPosition := func(a, b fact) int { return cmp.Compare(a.Position, b.Position) }
	for t := range maps.Values(keys) {
		slices.SortStableFunc(t.changes, byPosition)
		slices.SortStableFunc(t.absences, byPosition)
	}
	for _, v := range all {
		s.checkObservation(v, keys[v.key])
	}
}

func (s *store) checkObservation(v observation, t timeline) {
	last, absence := latest(t.changes, v.at), latest(t.absences, v.at)
	report := func(witness *Op, format string, args ...any) {
		s.contradictions.add(v.kind, v.key, []*Op{v.op, v.source, witness}, "at revision %d, %v "+format,
			append([]any{v.at, v.op}, args...)...)
	}
	switch {
	case !v.found:
		if !last.Deleted && !s.mayHaveSeen(v.op, linearizability.Delete, v.key) {
			report(last.source, "found no %s, but %v shows %v", v.key, last.source, last.Item)
		}
	case v.modified == 0: // a delete, which says only that the key existed
		if last.Deleted && !s.mayHaveSeen(v.op, linearizability.Put, v.key) {
			report(last.source, "deleted %s, which did not exist", v.key)
		}
	case v.modified > v.at:
		report(nil, "found %s@%d, which was written later", v.key, v.modified)
	case last.Position > v.modified:
		report(last.source, "found %s@%d, but %v shows %v", v.key, v.modified, last.source, last.Item)
	case absence.Position >= v.modified:
		report(absence.source, "found %s@%d, but %v found no %s at revision %d",
			v.key, v.modified, absence.source, v.key, absence.Position)
	}
}
