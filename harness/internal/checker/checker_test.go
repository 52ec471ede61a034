package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/linearizability"
)

// A test is a history, and its anomalies in the form "kind [IDs of operations]". Operation i is called at 10*i seconds
// and returns 5 seconds later, unless early has moved its call.
type test struct {
	history []Op
	want    []string
}

func run(t *testing.T, check func(Run) Result, tests map[string]test) {
	t.Helper()
	for name, c := range tests {
		var got []string
		for _, a := range check(timed(c.history)).Anomalies {
			got = append(got, fmt.Sprint(a.Kind, " ", a.Ops))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: anomalies = %q, want %q", name, got, c.want)
		}
	}
}

// timed returns the run in which the operations of a test have their IDs and times.
func timed(history []Op) Run {
	history = slices.Clone(history)
	for i := range history {
		o := &history[i]
		o.ID, o.Return = i, time.Duration(10*i+5)*time.Second
		o.Call += time.Duration(10*i) * time.Second
		if o.Outcome == "" {
			o.Outcome = linearizability.OK
		}
	}
	return Run{History: history}
}

func storeWith(rules StoreRules) func(Run) Result {
	return func(r Run) Result { return Store(r, rules) }
}

func logWith(rules LogRules) func(Run) Result {
	return func(r Run) Result { return Log(r, rules) }
}

func ops(history ...Op) []Op      { return history }
func want(all ...string) []string { return all }

func op(kind linearizability.Kind, value string, position int64) Op {
	return Op{linearizability.Op{Kind: kind, Key: "x", Value: value, Done: true}, Detail{Position: position}}
}

// early makes an operation overlap the one before it.
func early(o Op) Op {
	o.Call -= 10 * time.Second
	return o
}

func unknown(o Op) Op {
	o.Outcome, o.Position, o.Done = linearizability.Unknown, 0, false
	return o
}

func failed(o Op) Op {
	o.Outcome, o.Position, o.Done = linearizability.Failed, 0, false
	return o
}

func refused(o Op) Op {
	o.Done = false
	return o
}

func by(client int, o Op) Op {
	o.Client = client
	return o
}

func complete(o Op) Op {
	o.Complete = true
	if o.Delivery != nil {
		o.Delivery.Final = true
	}
	return o
}

// item returns an item of x; without a value, a deletion.
func item(value string, position int64) Item {
	return Item{Key: "x", Value: value, Position: position, Deleted: value == ""}
}

// deliver returns a response of the stream of x that starts at from. All such responses belong to one stream.
func deliver(from int64, items ...Item) Op {
	o := op(Watch, "", 0)
	o.Delivery = &Delivery{Stream: Stream{Number: int(from), Key: "x", From: from}, Items: items}
	return o
}

func progress(from, position int64) Op {
	o := deliver(from)
	o.Delivery.Progress = position
	return o
}

func now(o Op) Op {
	o.Delivery.Now = true
	return o
}

func allKeys(o Op) Op {
	o.Delivery.Key = ""
	return o
}

func txn(revision int64, t Txn) Op {
	o := op(Transact, "", revision)
	o.Txn = &t
	return o
}

func putStep(key, value string) Step { return Step{Kind: linearizability.Put, Key: key, Value: value} }

func getStep(key, value string, modified int64) Step {
	return Step{Kind: linearizability.Get, Key: key, Value: value, Found: value != "", Modified: modified}
}

func set(value string, revision int64) Op {
	return txn(revision, Txn{Then: []Step{putStep("x", value)}})
}

func remove(found bool, revision int64) Op {
	return txn(revision, Txn{Then: []Step{{Kind: linearizability.Delete, Key: "x", Found: found}}})
}

func get(value string, modified, revision int64) Op {
	o := txn(revision, Txn{Then: []Step{getStep("x", value, modified)}})
	o.Kind = linearizability.Get
	return o
}

func past(at int64, o Op) Op {
	o.Txn.Then[0].At = at
	return o
}

func local(life int, o Op) Op {
	o.Mode, o.Life = Local, life
	return o
}

func swap(ifRevision int64, value string, done bool, revision int64) Op {
	o := set(value, revision)
	o.Txn.If, o.Done = []Condition{{"x", ifRevision}}, done
	return o
}

func TestStore(t *testing.T) {
	both := func() Op { return txn(2, Txn{Then: []Step{putStep("x", "b"), putStep("y", "b")}}) }
	run(t, storeWith(StoreRules{}), map[string]test{
		"correct": {ops(get("", 0, 0), set("a", 1), swap(1, "b", true, 5), swap(1, "c", false, 5), past(4, get("a", 1, 5)),
			remove(true, 6), remove(false, 6), swap(0, "d", true, 7), local(1, get("b", 5, 5))), nil},
		"concurrent writes":            {ops(set("a", 2), early(set("b", 1)), get("a", 2, 2)), nil},
		"unknown write comes late":     {ops(unknown(set("a", 0)), set("b", 1), get("b", 1, 1), get("a", 2, 2)), nil},
		"unknown delete":               {ops(set("a", 1), unknown(remove(false, 0)), get("", 0, 2)), nil},
		"unknown write refuses":        {ops(set("a", 1), unknown(set("b", 0)), swap(1, "c", false, 2)), nil},
		"unknown write is guessed":     {ops(unknown(set("a", 0)), swap(1, "b", true, 2)), nil},
		"unknown condition holds late": {ops(set("a", 1), unknown(swap(0, "b", false, 0)), remove(true, 0), get("b", 3, 0)), nil},
		"unknown write is deleted":     {ops(unknown(set("a", 0)), remove(true, 2)), nil},
		"no revisions in responses":    {ops(set("a", 0), get("a", 7, 0), remove(true, 0), get("", 0, 0)), nil},
		"local read after a restart": {ops(set("a", 1), set("b", 2), local(1, get("b", 2, 2)), local(2, get("a", 1, 1))),
			nil},

		"invented value": {ops(get("a", 1, 1)), want("read of a value that was never written [0]")},
		"failed write":   {ops(failed(set("a", 0)), get("a", 1, 1)), want("failed write that took effect [1 0]")},
		"refused write":  {ops(swap(9, "a", false, 0), get("a", 1, 1)), want("failed write that took effect [1 0]")},
		"applied twice":  {ops(set("a", 1), get("a", 2, 2)), want("two revisions of one write [1 0]")},
		"stale read":     {ops(set("a", 1), set("b", 2), get("a", 1, 1)), want("stale read [2 1]")},
		"stale read without revisions": {ops(set("a", 0), set("b", 0), get("a", 1, 0), get("b", 2, 0)),
			want("stale read [2 1]")},
		"revision is used again": {ops(set("a", 1), set("b", 1), get("b", 1, 1)), want("revision that went back [1 0]")},
		"shared revision":        {ops(set("a", 1), early(set("b", 1))), want("two states of one revision [1 0]")},
		"read misses a write":    {ops(set("a", 1), set("b", 2), get("a", 1, 2)), want("two states of one revision [2 1]")},
		"read misses the key":    {ops(set("a", 1), local(1, get("", 0, 1))), want("two states of one revision [1 0]")},
		"past read sees the present": {ops(set("a", 1), set("b", 2), past(1, get("b", 2, 2))),
			want("two states of one revision [2]")},
		"deleted value returns": {ops(set("a", 1), unknown(remove(false, 0)), get("", 0, 2), local(1, get("a", 1, 2))),
			want("two states of one revision [3 2]")},
		"delete of nothing": {ops(remove(true, 1)), want("two states of one revision [0]")},
		"half a transaction": {ops(set("a", 1), unknown(both()), txn(2, Txn{Then: []Step{getStep("y", "b", 2)}}), get("a", 1, 2)),
			want("two states of one revision [3 2]")},
		"condition ignored": {ops(set("a", 1), set("b", 2), swap(1, "c", true, 3)), want("wrong result of a condition [2 1]")},
		"condition refused": {ops(set("a", 1), swap(1, "b", false, 1)), want("wrong result of a condition [1 0]")},
		"local read goes back": {ops(set("a", 1), set("b", 2), local(1, get("b", 2, 2)), local(1, get("a", 1, 1))),
			want("index that went back [3 2]")},
		"invented deletion": {ops(set("a", 1), deliver(2, item("", 2))), want("read of a value that was never written [1]")},
		"deletion of a put": {ops(set("a", 1), deliver(1, item("", 1))), want("two states of one revision [1 0]")},
		"consequences are left out": {ops(set("a", 1), deliver(1, item("a", 1)), set("b", 1), set("c", 3), deliver(1, item("b", 1))),
			want("revision that went back [2 0]")},
	})
}

func TestStoreSearchesForWhatRevisionsCannotShow(t *testing.T) {
	history := ops(unknown(remove(false, 0)), set("a", 1), get("", 0, 2), set("b", 3), get("", 0, 4))
	for i := range history {
		o := &history[i]
		o.ID, o.Call, o.Return = i, time.Duration(2*i), time.Duration(2*i+1)
		if i > 0 {
			o.Outcome = linearizability.OK
		}
	}
	if got := Store(Run{History: history}, StoreRules{}).Anomalies; len(got) == 0 || len(got[0].Ops) == 0 {
		t.Errorf("Store(one delete that takes effect twice) = %+v, want an anomaly with operations", got)
	}
}

func TestStreams(t *testing.T) {
	a, gone, c := item("a", 1), item("", 2), item("c", 4)
	after := func(stream ...Op) []Op {
		other := txn(3, Txn{Then: []Step{putStep("y", "b")}})
		return append(ops(set("a", 1), remove(true, 2), other, set("c", 4)), stream...)
	}
	stalls := failed(deliver(1))
	stalls.Delivery.Missing = &c
	run(t, storeWith(StoreRules{}), map[string]test{
		"correct":           {after(deliver(1, a, gone), progress(1, 3), deliver(1, c), progress(1, 4), deliver(4, c)), nil},
		"ends early":        {after(deliver(1, a)), nil},
		"starts now":        {after(now(deliver(0, gone, c))), nil},
		"progress from now": {after(now(progress(0, 2)), now(deliver(0, c))), nil},
		"future start":      {after(progress(5, 4)), nil},

		"gap":                       {after(deliver(1, a, c)), want("gap in a stream [4 1]")},
		"gap after now":             {after(now(progress(0, 1)), now(deliver(0, c))), want("gap in a stream [5 1]")},
		"late start":                {after(deliver(2, c)), want("stream that starts too late [4 1]")},
		"early start":               {after(deliver(9, c)), want("stream that starts too early [4]")},
		"duplicate":                 {after(deliver(1, a), deliver(1, a)), want("duplicate in a stream [5 4]")},
		"order":                     {after(deliver(1, gone), deliver(1, a)), want("stream out of order [5 4]")},
		"other key":                 {after(deliver(3, Item{Key: "y", Value: "b", Position: 3})), want("event of another key [4]")},
		"progress too early":        {after(progress(1, 1), deliver(1, a)), want("progress ahead of the events [4 5]")},
		"progress over a gap":       {after(deliver(1, a), progress(1, 2)), want("progress ahead of the events [5 1]")},
		"progress goes back":        {after(deliver(1, a, gone), progress(1, 1)), want("progress that went back [5 4]")},
		"progress before the start": {after(progress(9, 4)), want("progress that went back [4]")},
		"stall":                     {after(stalls), want("stream that stalls [4]")},
		"start within a revision": {ops(txn(1, Txn{Then: []Step{putStep("x", "a"), putStep("y", "b")}}), set("c", 4),
			allKeys(deliver(1, a)), allKeys(deliver(1, c))), want("stream that starts too late [3 0]")},
		"another stream shows the gap": {ops(set("a", 1), unknown(remove(false, 0)), set("c", 4), deliver(2, gone), deliver(1, a, c)),
			want("gap in a stream [4 3]")},
	})
}

func TestEarlyProgressSaysWhetherTheStreamHadBegun(t *testing.T) {
	a, b := item("a", 1), item("b", 2)
	for name, c := range map[string]struct {
		stream []Op
		ending string
	}{
		"before all items": {ops(progress(1, 2), deliver(1, a, b)), "and delivered x=a@1 afterwards, as its first item"},
		"between items":    {ops(deliver(1, a), progress(1, 2), deliver(1, b)), "and delivered x=b@2 afterwards"},
	} {
		history := append(ops(set("a", 1), set("b", 2)), c.stream...)
		got := Store(timed(history), StoreRules{}).Anomalies
		if len(got) != 1 || !strings.HasSuffix(got[0].Text, c.ending) {
			t.Errorf("Store(progress %s) = %+v, want one anomaly that ends with %q", name, got, c.ending)
		}
	}
}

func TestLog(t *testing.T) {
	add := func(value string, offset int64) Op { return op(Append, value, offset) }
	a, b := item("a", 0), item("b", 1)
	twice := ops(add("a", 0), deliver(0, a), complete(deliver(0, a, item("a", 1))))
	run(t, logWith(LogRules{}), map[string]test{
		"correct": {ops(add("a", 0), unknown(add("c", 0)), add("b", -1), unknown(add("d", 0)), deliver(1, b),
			complete(deliver(0, a, b, item("c", 7)))), nil},
		"no final read": {ops(add("a", 0)), nil},

		"lost":                {ops(add("a", 0), add("b", 0), complete(deliver(0, item("b", 0)))), want("lost message [0 2]")},
		"lost without offset": {ops(add("a", -1), add("b", 1), complete(deliver(0, b))), want("lost message [0 2]")},
		"delivered and lost": {ops(unknown(add("b", 0)), deliver(1, b), add("c", 2), complete(deliver(0, item("c", 2)))),
			want("lost message [1 0 3]")},
		"invented":    {ops(deliver(0, a)), want("read of a value that was never written [0]")},
		"failed":      {ops(failed(add("a", 0)), deliver(0, a)), want("failed write that took effect [1 0]")},
		"two orders":  {ops(add("a", -1), add("b", 1), deliver(1, item("a", 1))), want("two messages at one offset [2 1]")},
		"offset back": {ops(add("b", 1), add("a", 0)), want("offset that went back [1 0]")},
		"gap":         {ops(add("a", 0), add("b", 1), add("c", 2), deliver(0, a, item("c", 2))), want("gap in a stream [3 1]")},
		"duplicates":  {twice, want("duplicate message [2 0]", "duplicate in a stream [2 1]")},
	})
	run(t, logWith(LogRules{Duplicates: true}), map[string]test{"duplicates are allowed": {twice, nil}})
}

func TestQueue(t *testing.T) {
	add := func(value string) Op { return op(Enqueue, value, 0) }
	take := func(value string) Op {
		o := op(Dequeue, "", 0)
		o.Seen = value
		return o
	}
	empty := complete(take(""))
	idle := unknown(take(""))
	idle.Idle = true
	disorderly := ops(add("a"), add("b"), take("b"), take("a"), take("a"), empty)
	run(t, func(r Run) Result { return Queue(r, QueueRules{FIFO: true}) }, map[string]test{
		"correct":                 {ops(add("a"), unknown(add("b")), add("c"), take("a"), take("c"), empty), nil},
		"concurrent dequeues":     {ops(add("a"), add("b"), take("b"), early(take("a")), empty), nil},
		"removal may have failed": {ops(add("a"), add("b"), unknown(take("a")), unknown(take("b")), take("a"), empty), nil},
		"response is lost":        {ops(add("a"), unknown(take("")), empty), nil},
		"offered again":           {ops(add("a"), add("b"), unknown(take("")), take("b"), take("a"), empty), nil},
		"no final read":           {ops(add("a")), nil},
		"receipt has failed":      {ops(add("a"), add("b"), failed(take("")), take("b"), take("a"), empty), nil},
		"enqueued after the end":  {ops(empty, add("a")), nil},

		"lost": {ops(add("a"), failed(take("")), empty), want("lost message [0 2]")},
		"more overtaken than excused": {ops(add("a"), add("b"), add("c"), failed(take("")), take("c"), take("a"), take("b"), empty),
			want("message out of order [4 2 1 6]")},
		"idle dequeue excuses nothing": {ops(add("a"), idle, empty), want("lost message [0 2]")},
		"not removed":                  {ops(add("a"), failed(take("a")), empty), want("lost message [0 2 1]")},
		"more lost than excused":       {ops(add("a"), add("b"), unknown(take("")), empty), want("lost message [0 3]", "lost message [1 3]")},
		"invented":                     {ops(take("a")), want("read of a value that was never written [0]")},
		"order and duplicate":          {disorderly, want("message out of order [2 1 0 3]", "duplicate message [4 3]")},
	})
	run(t, func(r Run) Result { return Queue(r, QueueRules{Duplicates: true}) }, map[string]test{"allowed": {disorderly, nil}})

	hiding := func(timeout time.Duration) func(Run) Result {
		return func(r Run) Result { return Queue(r, QueueRules{Visibility: timeout}) }
	}
	retaken := ops(add("a"), failed(take("a")), take("a"), empty) // within 15 s
	run(t, hiding(16*time.Second), map[string]test{
		"offered again too early": {retaken, want("two consumers of a message [2 1]")},
		"at the same time":        {ops(add("a"), take("a"), early(failed(take("a"))), empty), want("two consumers of a message [2 1]")},
		"different messages":      {ops(add("a"), add("b"), take("a"), take("b"), empty), nil},
		"a slow consumer":         {ops(add("a"), take(""), take("a"), early(early(failed(take("a")))), empty), nil},
	})
	run(t, hiding(15*time.Second), map[string]test{"offered again in time": {retaken, nil}})
	drift := Clocks{Drifts: []Drift{{Period{0, time.Minute}, 1.1}}}
	run(t, withClocks(drift, hiding(16*time.Second)), map[string]test{"a clock is fast": {retaken, nil}})

	abandoned := ops(add("a"), failed(take("a")), empty)
	run(t, hiding(time.Second), map[string]test{"never offered again": {abandoned, want("lost message [0 2 1]")}})
	setBack := Clocks{Jumps: []Jump{{At: 16 * time.Second, By: -time.Minute}}}
	run(t, withClocks(setBack, hiding(time.Second)), map[string]test{
		"a clock was set back":      {abandoned, nil},
		"and a response was lost":   {ops(add("a"), failed(take("")), empty), nil},
		"but nothing hid a message": {ops(add("a"), take(""), empty), want("lost message [0 2]")},
	})
}

func TestIncompleteFinalReadWeakensTheCheck(t *testing.T) {
	acknowledged := func(kind linearizability.Kind) Run { return timed(ops(op(kind, "a", 0))) }
	if got := Log(acknowledged(Append), LogRules{}).Weakened; got != incompleteRead {
		t.Errorf("Log().Weakened = %q, want %q", got, incompleteRead)
	}
	if got := Queue(acknowledged(Enqueue), QueueRules{}).Weakened; got != incompleteRead {
		t.Errorf("Queue().Weakened = %q, want %q", got, incompleteRead)
	}
}

func TestLock(t *testing.T) {
	acquire := func(client int, token int64) Op { return by(client, op(Acquire, "", token)) }
	renew := func(client int) Op { return by(client, op(Renew, "", 0)) }
	release := func(client int) Op { return by(client, op(Release, "", 0)) }
	check := func(rules LockRules) func(Run) Result { return func(r Run) Result { return Lock(r, rules) } }
	otherLock := acquire(2, 1)
	otherLock.Key = "y"
	takenOver := ops(acquire(1, 1), acquire(2, 2), release(2), release(1)) // 15 s after the first call
	renewedBoth := ops(acquire(1, 1), acquire(2, 2), renew(1))

	run(t, check(LockRules{}), map[string]test{
		"correct":        {ops(acquire(1, 0), failed(acquire(2, 0)), renew(1), release(1), early(acquire(2, 0)), release(2)), nil},
		"renewal fails":  {ops(acquire(1, 0), unknown(renew(1)), acquire(2, 0), release(2), release(1)), nil},
		"two locks":      {ops(acquire(1, 1), otherLock, renew(1)), nil},
		"holder is slow": {takenOver, want("two holders of a lock [1 0]")},
	})
	run(t, check(LockRules{Lease: 14 * time.Second}), map[string]test{
		"lease has ended": {takenOver, nil},
	})
	run(t, check(LockRules{Lease: 30 * time.Second}), map[string]test{
		"renewal is refused":                  {ops(acquire(1, 1), refused(renew(1))), want("refusal without a cause [1 0]")},
		"renewal is late":                     {ops(acquire(1, 1), failed(acquire(2, 0)), failed(acquire(2, 0)), refused(renew(1))), nil},
		"old release ends a re-entered grant": {ops(acquire(1, 1), unknown(release(1)), acquire(1, 1), acquire(2, 2), release(1)), nil},
		"old release ends a new grant": {ops(acquire(1, 1), unknown(release(1)), acquire(1, 2), acquire(2, 3), release(1)),
			want("two holders of a lock [3 2]")},
		"lease still runs": {takenOver, want("two holders of a lock [1 0]")},
		"lease is renewed": {ops(acquire(1, 1), renew(1), failed(acquire(2, 0)), acquire(2, 2), release(1)),
			want("two holders of a lock [3 0 1]")},
		"lease runs on after an error": {ops(acquire(1, 1), unknown(renew(1)), acquire(2, 2), release(1)),
			want("two holders of a lock [2 0]")},
	})
	run(t, check(LockRules{Fenced: true}), map[string]test{
		"tokens rise":             {takenOver, nil},
		"responses cross":         {ops(acquire(1, 2), early(acquire(2, 1))), nil},
		"both are confirmed":      {renewedBoth, want("two holders of a lock [2 1 0]")},
		"token goes back":         {ops(acquire(1, 2), acquire(2, 1)), want("token that went back [1 0]")},
		"waiter's token is old":   {ops(acquire(1, 2), early(acquire(2, 1)), renew(2)), want("token that went back [1 0 2]")},
		"token is shared":         {ops(acquire(1, 1), early(acquire(2, 1))), want("two holders of one token [1 0]")},
		"re-entrant":              {ops(acquire(1, 1), failed(release(1)), acquire(1, 1)), nil},
		"old grant after another": {ops(acquire(1, 1), acquire(2, 2), acquire(1, 1)), want("token that went back [2 1]")},
	})
}

func TestExplanationOfTwoHolders(t *testing.T) {
	acquire := func(client int) Op { return by(client, op(Acquire, "", 0)) }
	renew := by(1, op(Renew, "", 0))
	r := timed(ops(acquire(1), acquire(2), renew))
	r.Pauses = []Pause{{2, Period{0, time.Minute}}, {1, Period{6 * time.Second, 19 * time.Second}}}
	for lease, want := range map[time.Duration]string{
		time.Second: "client 1's renew x on  at 20.000 s confirmed the grant of its acquire at 0.000 s, but client 2's acquire x on  at " +
			"10.000 s had taken the lock by 15.000 s; client 1 was paused from 6.000 s to 19.000 s",
		time.Minute: "client 2's acquire x on  at 10.000 s succeeded at 15.000 s, but client 1's acquire x on  at 0.000 s had given that " +
			"client the lock until 20.000 s, and client 1's renew x on  at 20.000 s still succeeded; client 1 was paused from 6.000 s to 19.000 s",
	} {
		if got := Lock(r, LockRules{Lease: lease}).Anomalies; len(got) != 1 || got[0].Text != want {
			t.Errorf("Lock(Lease %v) = %+v, want one anomaly with the text %q", lease, got, want)
		}
	}
}

func TestFaultExplainsARefusedRenewal(t *testing.T) {
	r := timed(ops(op(Acquire, "", 0), refused(op(Renew, "", 0))))
	for fault, want := range map[Period]int{{7 * time.Second, 8 * time.Second}: 0, {16 * time.Second, time.Hour}: 1} {
		r.Faults = []Period{fault}
		if got := Lock(r, LockRules{Lease: time.Minute}).Anomalies; len(got) != want {
			t.Errorf("Lock() with a fault in %v = %+v, want %d anomalies", fault, got, want)
		}
	}
}

func TestRefusalsOfAStore(t *testing.T) {
	compact := func(revision int64) Op {
		o := op(Compact, "", 0)
		o.Revision = revision
		return o
	}
	compacted := func(o Op) Op {
		o.Compacted = true
		return failed(o)
	}
	readAt := func(revision int64) Op { return compacted(past(revision, get("", 0, 0))) }
	unfounded := func(id int) []string { return want(fmt.Sprintf("refusal without a cause [%d]", id)) }
	run(t, storeWith(StoreRules{}), map[string]test{
		"compacted":                 {ops(unknown(compact(3)), readAt(2), compacted(deliver(3)), compacted(compact(2))), nil},
		"no compaction":             {ops(compacted(deliver(3))), unfounded(0)},
		"compaction has failed":     {ops(failed(compact(3)), readAt(2)), unfounded(1)},
		"compaction comes later":    {ops(readAt(2), compact(3)), unfounded(0)},
		"revision of a compaction":  {ops(compact(3), readAt(3)), unfounded(1)},
		"latest state":              {ops(compact(3), readAt(0)), unfounded(1)},
		"watch is beyond":           {ops(set("a", 4), compact(3), deliver(1, item("a", 4)), compacted(deliver(1))), unfounded(3)},
		"compaction is not covered": {ops(compact(3), compacted(compact(4))), unfounded(1)},

		"concurrent writer":      {ops(set("a", 1), swap(1, "b", false, 0), early(set("c", 2))), nil},
		"writer of unknown fate": {ops(unknown(set("c", 0)), set("a", 1), swap(1, "b", false, 0)), nil},
		"no writer":              {ops(set("a", 1), swap(1, "b", false, 0), set("c", 2)), want("wrong result of a condition [1 0]")},
		"writer came earlier": {ops(set("c", 0), set("a", 0), get("a", 7, 0), swap(7, "b", false, 0)),
			want("wrong result of a condition [3 2]")},
		"read rules out the writer": {ops(unknown(set("c", 0)), set("a", 1), swap(1, "b", false, 0), get("a", 1, 0)),
			want("wrong result of a condition [2 1 3]")},
	})
	run(t, storeWith(StoreRules{CompactsItself: true}), map[string]test{
		"own compaction": {ops(set("a", 1), set("b", 2), readAt(1), past(2, get("b", 2, 2))), nil},
		"served later":   {ops(set("a", 1), readAt(1), past(1, get("a", 1, 1))), want("refusal without a cause [1 2]")},
	})
}

func TestCoalescingWatches(t *testing.T) {
	a, y := item("a", 1), Item{Key: "y", Value: "b", Position: 3}
	setY := txn(3, Txn{Then: []Step{putStep("y", "b")}})
	run(t, storeWith(StoreRules{Coalesces: true}), map[string]test{
		"skips to the latest":    {ops(set("a", 1), set("c", 2), deliver(1, item("c", 2))), nil},
		"key never existed":      {ops(setY, deliver(1, item("", 3))), nil},
		"entry came and went":    {ops(set("a", 1), remove(true, 2), setY, allKeys(deliver(1, y))), nil},
		"absence of a live key":  {ops(set("a", 1), setY, deliver(1, item("", 3))), want("two states of one revision [2 0]")},
		"deletion is left out":   {ops(set("a", 1), remove(true, 2), setY, allKeys(deliver(1, a, y))), want("gap in a stream [3 1]")},
		"replacement comes late": {ops(set("a", 1), setY, allKeys(deliver(1, y)), set("c", 4)), want("stream that starts too late [2 0]")},
	})
}

func TestAcceptedAnomalyHidesOnlyItsConsequences(t *testing.T) {
	accepting := func(kind linearizability.AnomalyKind, check func(Run) Result) func(Run) Result {
		return func(r Run) Result {
			r.Accepts = func(a linearizability.Anomaly) bool { return a.Kind == kind }
			return check(r)
		}
	}
	add := func(value string, offset int64) Op { return op(Append, value, offset) }
	a, b, c := item("a", 1), item("b", 2), item("c", 3)
	run(t, accepting(LostMessage, logWith(LogRules{})), map[string]test{
		"offsets are used again": {ops(add("a", 1), add("b", 2), deliver(1, a, b), add("c", 1), deliver(1, item("c", 1)),
			complete(deliver(0, item("c", 1)))), want("lost message [0 5]", "lost message [1 5]")},
		"duplicate": {ops(add("a", 1), add("b", 2), complete(deliver(0, b, item("b", 3)))),
			want("lost message [0 2]", "duplicate message [2 1]")},
	})
	run(t, accepting(LateStart, logWith(LogRules{})), map[string]test{
		"gap in the same stream": {ops(add("a", 1), add("b", 2), add("c", 3), add("d", 4), deliver(1, b, item("d", 4))),
			want("stream that starts too late [4 0]", "gap in a stream [4 2]")},
	})
	run(t, accepting(WrongCondition, storeWith(StoreRules{})), map[string]test{
		"later gap": {ops(set("a", 1), swap(1, "d", false, 1), set("b", 2), set("c", 3), deliver(1, a, c)),
			want("wrong result of a condition [1 0]", "gap in a stream [4 2]")},
	})
	run(t, accepting(RevisionWentBack, storeWith(StoreRules{})), map[string]test{
		"invented value": {ops(set("a", 1), set("b", 1), deliver(1, item("b", 1), item("b", 1)), get("c", 2, 2)),
			want("revision that went back [1 0]", "read of a value that was never written [3]")},
	})
}
