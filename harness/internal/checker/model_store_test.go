package checker

import (
	"cmp"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"tribune/linearizability"
)

type storeModel struct {
	*recorder
	StoreRules
	terse               bool // responses have no revision of the store
	changes             []Item
	revision, compacted int64
}

func (m *storeModel) key() string { return rapid.SampledFrom([]string{"x", "y"}).Draw(m.t, "key") }

func (m *storeModel) pastRevision() int64 { return int64(m.number(1, int(max(m.revision, 1)))) }

// entry returns the entry of a key at a revision; the zero value if there is none.
func (m *storeModel) entry(key string, at int64) Item {
	for _, change := range slices.Backward(m.changes) {
		if change.Key == key && change.Position <= at {
			if change.Deleted {
				break
			}
			return change
		}
	}
	return Item{}
}

// execute executes a transaction.
func (m *storeModel) execute(t Txn) *Op {
	held := !slices.ContainsFunc(t.If, func(c Condition) bool { return m.entry(c.Key, m.revision).Position != c.Revision })
	return m.takeBranch(t, held)
}

func (m *storeModel) takeBranch(t Txn, held bool) *Op {
	outcome, applied := m.fate()
	results := slices.Clone(t.Branch(held))
	before := m.revision
	for i, step := range results {
		old := m.entry(step.Key, cmp.Or(step.At, before))
		results[i].Found = old.Position > 0 && step.Kind != linearizability.Put
		if step.Kind == linearizability.Get {
			results[i].Value, results[i].Modified = old.Value, old.Position
		}
		if applied && changes(results[i]) {
			m.revision = before + 1
			m.changes = append(m.changes, Item{m.revision, step.Key, step.Value, step.Kind == linearizability.Delete})
		}
	}
	o := m.record(Op{linearizability.Op{Kind: Transact}, Detail{Txn: &t}}, outcome)
	if o.succeeded() {
		copy(t.Branch(held), results)
		o.Done = held
		if !m.terse {
			o.Position = m.revision
		}
	}
	return o
}

func (m *storeModel) write(key string) *Op {
	return m.execute(Txn{Then: []Step{putStep(key, m.newValue())}})
}

func (m *storeModel) read(key string, at int64) *Op {
	o := m.execute(Txn{Then: []Step{{Kind: linearizability.Get, Key: key, At: at}}})
	o.Kind = linearizability.Get
	return o
}

// set writes a key and reads it, which shows the revision of the write even if the store is terse.
func (m *storeModel) set(key string) Item {
	m.write(key)
	m.read(key, 0)
	return m.entry(key, m.revision)
}

func (m *storeModel) swap(on Item) Txn {
	return Txn{If: []Condition{{on.Key, on.Position}}, Then: []Step{putStep(on.Key, m.newValue())}}
}

func (m *storeModel) refuseRead(at int64) {
	t := &Txn{Then: []Step{{Kind: linearizability.Get, Key: "x", At: at}}}
	m.record(Op{linearizability.Op{Kind: linearizability.Get}, Detail{Txn: t, Compacted: true}}, linearizability.Failed)
}

func (m *storeModel) readPast() {
	switch at := m.pastRevision(); {
	case at > m.revision:
	case at < m.compacted:
		m.refuseRead(at)
	default:
		m.read("x", at)
	}
}

func (m *storeModel) transact() {
	key := m.key()
	t := m.swap(Item{Key: key, Position: m.entry(key, m.revision-int64(m.number(0, 2))).Position})
	if m.flip() {
		t.Then = []Step{putStep("x", m.newValue()), {Kind: linearizability.Delete, Key: "y"}}
		t.Else = []Step{{Kind: linearizability.Get, Key: "x"}, putStep("y", m.newValue())}
	}
	m.execute(t)
}

func (m *storeModel) compact() {
	at := min(m.pastRevision(), m.revision)
	outcome, applied := m.fate()
	if applied {
		m.compacted = max(m.compacted, at)
	}
	if !m.CompactsItself {
		m.record(Op{linearizability.Op{Kind: Compact}, Detail{Revision: at}}, outcome)
	}
}

// watch follows a stream for a while, during which the keys change.
func (m *storeModel) watch() {
	s := m.open(rapid.SampledFrom([]string{"", "x"}).Draw(m.t, "watched"), m.pastRevision())
	next := s.From
	for range m.number(1, 3) {
		if next < m.compacted {
			m.refuse(s)
			return
		}
		if items := m.events(s, next); len(items) > 0 {
			m.respond(s, items...)
		}
		next = max(next, m.revision+1)
		for range m.number(0, 2) {
			m.transact()
		}
	}
}

// events returns the events of a stream from a revision on. If the store coalesces, that is its latest state.
func (m *storeModel) events(s Stream, from int64) (items []Item) {
	for _, change := range m.changes {
		if s.covers(change.Key) && change.Position >= from && (!m.Coalesces || m.entry(change.Key, m.revision) == change) {
			items = append(items, change)
		}
	}
	for _, key := range []string{"x", "y"} {
		if m.Coalesces && s.covers(key) && m.revision >= from && m.entry(key, m.revision) == (Item{}) {
			items = append(items, Item{Position: m.revision, Key: key, Deleted: true})
		}
	}
	return items
}

func TestStoreAgainstAModel(t *testing.T) {
	checkModel(t, map[string]defect[*storeModel]{
		"invents a value": {linearizability.NeverWritten, func(m *storeModel) {
			m.set("x")
			m.read("x", 0).Txn.Then[0].Value = "invented"
		}},
		"applies a failed write": {FailedWrite, func(m *storeModel) {
			m.write("x").Outcome = linearizability.Failed
			m.read("x", 0)
		}},
		"reads an old state": {linearizability.StaleRead, func(m *storeModel) {
			old := m.set("x")
			m.set("x")
			m.record(get(old.Value, old.Position, old.Position), linearizability.OK)
		}},
		"misses a write": {TwoStates, func(m *storeModel) {
			old := m.set("x")
			m.set("x")
			m.record(get(old.Value, old.Position, m.revision), linearizability.OK)
		}},
		"uses a revision again": {RevisionWentBack, func(m *storeModel) {
			m.set("x")
			m.revision--
			m.set("y")
		}},
		"ignores a condition": {WrongCondition, func(m *storeModel) {
			old := m.set("x")
			m.set("x")
			m.takeBranch(m.swap(old), true)
			m.read("x", 0)
		}},
		"refuses a condition that holds": {WrongCondition, func(m *storeModel) {
			m.takeBranch(m.swap(m.set("x")), false)
			m.read("x", 0)
		}},
		"refuses a revision that it has": {UnfoundedRefusal, func(m *storeModel) {
			m.refuseRead(m.set("x").Position)
			m.read("x", m.revision)
		}},
		"skips the last change of a key": {Gap, func(m *storeModel) {
			first := m.set("x")
			m.set("z")
			last := m.set("x")
			m.respond(m.open("", first.Position), first, last)
		}},
		"repeats an event": {Repeated, func(m *storeModel) {
			change := m.set("x")
			m.respond(m.open("x", change.Position), change, change)
		}},
	}, func(r *recorder, scene func(*storeModel)) Result {
		m := &storeModel{recorder: r, StoreRules: StoreRules{Coalesces: r.flip(), CompactsItself: r.flip()}, terse: r.flip()}
		steps := []func(){
			func() { m.write(m.key()) },
			func() { m.read(m.key(), 0) },
			func() { m.execute(Txn{Then: []Step{{Kind: linearizability.Delete, Key: m.key()}}}) },
			m.transact, m.readPast, m.compact, m.watch,
		}
		m.repeat(steps...)
		m.alone(func() { scene(m) })
		m.repeat(steps...)
		return Store(m.run(), m.StoreRules)
	})
}
