package isolation

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/linearizability"
)

// A sloppy database checks no conflicts, and its reads are sometimes old, dirty or arbitrary. So its tiny histories lie on both
// sides of each promise.
type sloppy struct {
	rng  *rand.Rand
	keys int
	// Percentages: of writes without a read, of deletions, and of scans.
	blind, deleting, scanning int
	// Percentages: of old snapshots, of reads that take a new one, and of reads that return any value ever written.
	lagging, moving, wild int

	committed, written [tinyKeys][]timedValue
}

type timedValue struct {
	at    time.Duration
	value string
}

func (d *sloppy) oneOf(choices ...int) int  { return choices[d.rng.IntN(len(choices))] }
func (d *sloppy) chance(percent int) bool   { return d.rng.IntN(100) < percent }
func (d *sloppy) ticks(n int) time.Duration { return time.Duration(d.rng.IntN(n)) }

// sloppyHistory returns a history of up to seven transactions.
func sloppyHistory(seed uint64) []Txn {
	d := &sloppy{rng: rand.New(rand.NewPCG(seed, 3))}
	d.keys = d.oneOf(1, 2, 2, 3)
	d.blind, d.deleting, d.scanning = d.oneOf(0, 0, 40), d.oneOf(0, 30, 60), d.oneOf(0, 30)
	d.lagging, d.moving, d.wild = d.oneOf(0, 0, 30), d.oneOf(0, 0, 50), d.oneOf(0, 0, 8)
	history, commits := d.schedule()
	order := d.rng.Perm(len(history))
	end := func(i int) time.Duration { return min(commits[i], history[i].Return) }
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(end(a), end(b)) })
	for _, i := range order {
		d.run(&history[i], commits[i])
	}
	return history
}

// schedule returns transactions without steps, and the time at which each one commits.
func (d *sloppy) schedule() (history []Txn, commits []time.Duration) {
	clients, unanswered := d.oneOf(2, 3, 4), d.oneOf(0, 15, 40)
	free, connections := make([]time.Duration, clients), make([]int, clients)
	for id := range d.oneOf(3, 4, 5, 6) {
		c := d.rng.IntN(clients)
		t := Txn{ID: id, Client: c, Session: connections[c]*clients + c, Call: free[c] + d.ticks(6), Outcome: ok}
		t.Return = t.Call + d.ticks(d.oneOf(3, 8, 25))
		free[c] = t.Return
		at := t.Call + d.ticks(int(t.Return-t.Call)+1)
		switch {
		case d.chance(unanswered):
			t.Outcome = unknown
			at = []time.Duration{at, at + d.ticks(20), never}[d.rng.IntN(3)]
			connections[c]++
		case d.chance(8):
			t.Outcome, at = failed, never
		}
		history, commits = append(history, t), append(commits, at)
	}
	if d.chance(70) {
		end := slices.Max(free) + 1
		final := Txn{ID: len(history), Client: clients, Session: -1, Call: end + 1, Return: end + 2, Settled: end, Outcome: ok}
		history, commits = append(history, final), append(commits, final.Return)
	}
	return history, commits
}

// A sloppyTxn is a transaction of a sloppy database.
type sloppyTxn struct {
	*sloppy
	*Txn
	commit, snapshot time.Duration
	own, seen        map[int]string // by slot
}

// run fills in the steps of a transaction.
func (d *sloppy) run(txn *Txn, commit time.Duration) {
	t := &sloppyTxn{sloppy: d, Txn: txn, commit: commit, own: map[int]string{}, seen: map[int]string{}}
	t.takeSnapshot()
	if d.chance(d.lagging) {
		t.snapshot -= d.ticks(15)
	}
	if t.Settled > 0 {
		t.scan(0)
		return
	}
	for range d.oneOf(1, 2, 2, 3, 4) {
		k, writes := d.rng.IntN(d.keys), d.chance(55)
		switch _, isSeen := t.seen[k]; {
		case writes && (isSeen || d.chance(d.blind)):
		case d.chance(d.scanning):
			t.scan(d.rng.IntN(k + 1))
		default:
			t.Steps = append(t.Steps, Step{Action: Get, Key: tinyKey(k), Value: t.get(k)})
		}
		if writes {
			t.write(k)
		}
	}
	for k, value := range t.own {
		d.committed[k] = append(d.committed[k], timedValue{commit, value})
		slices.SortStableFunc(d.committed[k], func(a, b timedValue) int { return cmp.Compare(a.at, b.at) })
	}
}

func (t *sloppyTxn) takeSnapshot() {
	t.snapshot = t.Call + t.ticks(int(min(t.commit, t.Return)-t.Call)+1)
}

func (t *sloppyTxn) get(k int) string {
	if t.chance(t.moving) {
		t.takeSnapshot()
	}
	value, isOwn := t.own[k]
	for _, v := range t.committed[k] {
		if v.at <= t.snapshot && !isOwn {
			value = v.value
		}
	}
	if t.chance(t.wild) {
		choices := append([]timedValue{{}}, t.written[k]...)
		value = choices[t.rng.IntN(len(choices))].value
	}
	t.seen[k] = value
	return value
}

func (t *sloppyTxn) scan(from int) {
	s := Step{Action: Scan, Key: tinyKey(from), To: tinyKey(t.keys)}
	for k := from; k < t.keys; k++ {
		if value := t.get(k); value != "" {
			s.Entries = append(s.Entries, Entry{tinyKey(k), value})
		}
	}
	t.Steps = append(t.Steps, s)
}

func (t *sloppyTxn) write(k int) {
	s := Step{Action: Put, Key: tinyKey(k), Value: fmt.Sprintf("%d.%d", t.ID, len(t.Steps))}
	if t.seen[k] != "" && t.chance(t.deleting) {
		s.Action, s.Value = Delete, ""
	}
	t.Steps = append(t.Steps, s)
	t.own[k], t.seen[k] = s.Value, s.Value
	t.written[k] = append(t.written[k], timedValue{value: s.Value})
	if s.Action == Delete && t.chance(t.wild) { // the deletion does nothing
		delete(t.own, k)
	}
}

func TestNothingPossibleFails(t *testing.T) {
	const historiesPerCheck = 30
	rapid.Check(t, func(t *rapid.T) {
		first := rapid.Uint64().Draw(t, "seed") * historiesPerCheck
		for i := range uint64(historiesPerCheck) {
			history := sloppyHistory(first + i)
			for _, rules := range allRules() {
				r := mustCheck(t, history, rules)
				if r.Verdict == linearizability.Violated && isPossible(history, rules, true) {
					t.Fatalf("Check(%+v) raises a false alarm: %s\nin the history%s", rules, firstText(r), show(history))
				}
			}
		}
	})
}

// The other histories have a write without a read, or a key that is missing for two possible reasons.
func TestMostImpossibleHistoriesFail(t *testing.T) {
	const histories, leastPercent = 2000, 85
	for _, rules := range allRules() {
		var impossible, found int
		for seed := range uint64(histories) {
			history := sloppyHistory(seed)
			if isPossible(history, rules, true) {
				continue
			}
			impossible++
			if mustCheck(t, history, rules).Verdict == linearizability.Violated {
				found++
			}
		}
		t.Logf("%+v: %d of %d", rules, found, impossible)
		if impossible == 0 || 100*found < leastPercent*impossible {
			t.Errorf("Check(%+v) rejects %d of %d impossible histories, want at least %d %%", rules, found, impossible, leastPercent)
		}
	}
}
