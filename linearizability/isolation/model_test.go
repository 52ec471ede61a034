package isolation

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/linearizability"
)

// A model is a database that keeps its promise and no more. It has stale snapshots where the order allows them, commits whose
// response is lost or that happen long after it, and deletions that do nothing.
type model struct {
	Rules
	txns, clients int
	keys, life    int // the keys of a group, and the transactions that use it
	unknown       int // the percentage of the commits without a response

	rng      *rand.Rand
	now      time.Duration
	begun    int
	commits  int
	versions map[string][]stored
	late     []*openTxn // they commit although their client has given up
}

// stored is the value of a key from a commit on.
type stored struct {
	commit int
	value  string
}

type modelClient struct {
	number, connections int
	floor               int // the commits that its session has seen
	txn                 *openTxn
}

type openTxn struct {
	Txn
	snapshot, group, stepsLeft int
	isReadOnly                 bool
	reads                      []string
	writes, view               map[string]string
}

// generate returns a history.
func (m model) generate(seed uint64) (history []Txn) {
	m.rng = rand.New(rand.NewPCG(seed, 1))
	m.versions = map[string][]stored{}
	clients := make([]modelClient, m.clients)
	for len(history) < m.txns {
		m.now += time.Duration(m.rng.IntN(2))
		if len(m.late) > 0 && m.rng.IntN(30) == 0 {
			m.commit(m.late[0])
			m.late = m.late[1:]
		}
		number := m.rng.IntN(m.clients)
		c := &clients[number]
		c.number = number
		switch t := c.txn; {
		case t == nil && m.begun == m.txns:
		case t == nil:
			m.begin(c)
		case t.stepsLeft > 0:
			t.stepsLeft--
			m.step(t)
		case t.Outcome == "":
			m.end(c)
		default:
			t.Return = m.now
			history = append(history, t.Txn)
			c.txn = nil
		}
	}
	return history
}

func (m *model) begin(c *modelClient) {
	const finalReads, maxLag = 4, 5
	c.txn = &openTxn{
		Txn:      Txn{ID: m.begun, Client: c.number, Session: c.connections*m.clients + c.number, Call: m.now},
		snapshot: m.commits, group: m.begun / m.life, stepsLeft: 1 + m.rng.IntN(4), isReadOnly: m.rng.IntN(3) == 0,
		writes: map[string]string{}, view: map[string]string{},
	}
	m.begun++
	switch {
	case m.Order == RealTime:
	case m.begun > m.txns-finalReads:
		c.txn.Settled = m.now
	default:
		c.txn.snapshot = max(c.floor, m.commits-m.rng.IntN(maxLag+1))
	}
}

func (m *model) step(t *openTxn) {
	name := func(i int) string { return fmt.Sprintf("k%06d%c", t.group, 'a'+i) }
	if m.rng.IntN(10) == 0 {
		scan := Step{Action: Scan, Key: name(0), To: name(m.keys)}
		for i := range m.keys {
			if value := m.get(t, name(i)); value != "" {
				scan.Entries = append(scan.Entries, Entry{name(i), value})
			}
		}
		t.Steps = append(t.Steps, scan)
		return
	}
	key := name(m.rng.IntN(m.keys))
	_, isKnown := t.view[key]
	writes := !t.isReadOnly && m.rng.IntN(3) > 0
	isBlind := m.rng.IntN(6) == 0
	if !writes || !isKnown && !isBlind {
		t.Steps = append(t.Steps, Step{Action: Get, Key: key, Value: m.get(t, key)})
	}
	switch {
	case !writes:
	case t.view[key] != "" && m.rng.IntN(3) == 0:
		m.delete(t, key)
	default:
		value := fmt.Sprintf("%d.%d", t.ID, len(t.Steps))
		t.writes[key], t.view[key] = value, value
		t.Steps = append(t.Steps, Step{Action: Put, Key: key, Value: value})
	}
}

func (m *model) get(t *openTxn, key string) string {
	value, isOwn := t.writes[key]
	if !isOwn {
		if m.Level == ReadCommitted {
			t.snapshot += m.rng.IntN(m.commits - t.snapshot + 1)
		}
		value = m.at(key, t.snapshot).value
		t.reads = append(t.reads, key)
	}
	t.view[key] = value
	return value
}

func (m *model) delete(t *openTxn, key string) {
	t.Steps = append(t.Steps, Step{Action: Delete, Key: key})
	t.view[key] = ""
	_, isOwn := t.writes[key]
	if m.Level == ReadCommitted && !isOwn && m.at(key, m.commits).value == "" { // the key is gone already
		t.snapshot = m.commits
		return
	}
	t.writes[key] = ""
}

// at returns the version of a key after some commits.
func (m *model) at(key string, commits int) stored {
	for _, v := range slices.Backward(m.versions[key]) {
		if v.commit <= commits {
			return v
		}
	}
	return stored{}
}

// end decides the outcome of a client's transaction.
func (m *model) end(c *modelClient) {
	const rollbacks = 5 // percent
	t := c.txn
	switch n := m.rng.IntN(100); {
	case n < m.unknown:
		t.Outcome = unknown
		c.connections++
		c.floor = 0
		switch m.rng.IntN(3) {
		case 0:
			m.commit(t)
		case 1:
			m.late = append(m.late, t)
		}
	case n >= 100-rollbacks || !m.commit(t):
		t.Outcome = failed
	default:
		t.Outcome = ok
		if m.Order == SessionOrder && len(t.writes) > 0 {
			c.floor = m.commits
		} else if m.Order == SessionOrder {
			c.floor = t.snapshot
		}
	}
}

// commit reports whether a transaction has no conflict, and then applies it.
func (m *model) commit(t *openTxn) bool {
	var guarded []string
	switch {
	case m.Level == SnapshotIsolation:
		guarded = slices.Collect(maps.Keys(t.writes))
	case m.Level == Serializable && len(t.writes) > 0:
		guarded = t.reads
	}
	for _, key := range guarded {
		if m.at(key, m.commits).commit > t.snapshot {
			return false
		}
	}
	m.commits++
	for key, value := range t.writes {
		m.versions[key] = append(m.versions[key], stored{m.commits, value})
	}
	return true
}

func TestCorrectDatabasesPass(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := model{
			txns:    rapid.IntRange(20, 100).Draw(t, "txns"),
			clients: rapid.IntRange(2, 6).Draw(t, "clients"),
			keys:    rapid.IntRange(1, 4).Draw(t, "keys"),
			life:    rapid.IntRange(5, 100).Draw(t, "life"),
			unknown: rapid.SampledFrom([]int{0, 6, 30}).Draw(t, "unknown"),
		}
		seed := rapid.Uint64().Draw(t, "seed")
		for _, m.Rules = range allRules() {
			history := m.generate(seed)
			if r := mustCheck(t, history, m.Rules); r.Verdict != linearizability.Holds {
				t.Fatalf("Check(%+v) raises a false alarm: %s", m.Rules, firstText(r))
			}
		}
	})
}

func TestWeakerDatabasesFail(t *testing.T) {
	for _, actual := range allRules() {
		for _, promised := range allRules() {
			if actual.implies(promised) {
				continue
			}
			m := model{Rules: actual, txns: 1000, clients: 4, keys: 3, life: 10, unknown: 2}
			if r := mustCheck(t, m.generate(1), promised); r.Verdict != linearizability.Violated {
				t.Errorf("Check(a history of %+v, %+v) = %s, want violated", actual, promised, r.Verdict)
			}
		}
	}
}

func BenchmarkCheck(b *testing.B) {
	strict := Rules{Serializable, RealTime}
	for _, bm := range []struct {
		name       string
		actual     Level
		keys, life int
	}{
		{"valid", Serializable, 8, 100},
		{"one key", Serializable, 1, 1 << 30},
		{"invalid", SnapshotIsolation, 8, 100},
	} {
		for _, txns := range []int{100_000, 1_000_000} {
			b.Run(fmt.Sprintf("%s/%d", bm.name, txns), func(b *testing.B) {
				history := model{Rules: Rules{Level: bm.actual}, txns: txns, clients: 5, keys: bm.keys, life: bm.life, unknown: 1}.generate(1)
				b.ReportAllocs()
				for b.Loop() {
					mustCheck(b, history, strict)
				}
				b.ReportMetric(float64(b.N*txns)/b.Elapsed().Seconds(), "txns/s")
			})
		}
	}
}
