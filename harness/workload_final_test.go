package harness_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/sim/nemesis"
)

// These systems are the journal, behind adapters that withhold answers or differ from it in legal ways.

// age returns the time since the start of the run.
func age() time.Duration { return time.Since(time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)) }

func storeWithReadOnlyKey() harness.Store[string] {
	s := plainStore()
	put := s.Put
	s.Put = func(ctx context.Context, node, key, value string) (int64, error) {
		if key == "y" && age() > time.Second {
			return 0, errors.New("read-only")
		}
		return put(ctx, node, key, value)
	}
	return s
}

// storeWithoutLiveEvents delivers the events of z only while a watch catches up.
func storeWithoutLiveEvents() harness.Store[string] {
	s := journalStore()
	watch := s.Watch
	s.Prefixes, s.RequestProgress = false, nil
	s.Watch = func(ctx context.Context, node string, w harness.Watch, deliver func(harness.WatchResponse)) error {
		now, err := journalTxn(ctx, "a", nil)
		if err != nil {
			return err
		}
		return watch(ctx, node, w, func(r harness.WatchResponse) {
			if w.Key != "z" || len(r.Events) > 0 && r.Events[0].Revision <= now.Revision {
				deliver(r)
			}
		})
	}
	return s
}

// storeWithDeafWatches delivers no events to the watches that isDeaf selects. It gets the store's latest revision.
func storeWithDeafWatches(isDeaf func(w harness.Watch, latest int64) bool) harness.Store[string] {
	s := journalStore()
	watch := s.Watch
	s.Watch = func(ctx context.Context, node string, w harness.Watch, deliver func(harness.WatchResponse)) error {
		now, err := journalTxn(ctx, "a", nil)
		if err != nil {
			return err
		}
		if isDeaf(w, now.Revision) {
			deliver = func(harness.WatchResponse) {}
		}
		return watch(ctx, node, w, deliver)
	}
	return s
}

// storeWithOnlyInitialState has watches from now that deliver the state of their key, and nothing after it.
func storeWithOnlyInitialState() harness.Store[string] {
	s := pollingStore()
	watch := s.Watch
	s.Watch = func(ctx context.Context, node string, w harness.Watch, deliver func(harness.WatchResponse)) error {
		isDeaf := false
		return watch(ctx, node, w, func(r harness.WatchResponse) {
			if !isDeaf {
				deliver(r)
			}
			isDeaf = w.Revision == 0
		})
	}
	return s
}

// storeWithSlowWatches takes longer than System.Timeout to set up a watch.
func storeWithSlowWatches() harness.Store[string] {
	s := journalStore()
	watch := s.Watch
	s.Watch = func(ctx context.Context, node string, w harness.Watch, deliver func(harness.WatchResponse)) error {
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
		return watch(ctx, node, w, deliver)
	}
	return s
}

// hangingStore lets all requests to some nodes time out, from the first second of the run until a time.
func hangingStore(until time.Duration, nodes ...string) harness.Store[string] {
	s := plainStore()
	healthy := s
	hang := func(ctx context.Context, node string) {
		inOutage := age() > time.Second && age() < until
		if inOutage && slices.Contains(nodes, node) {
			<-ctx.Done()
		}
	}
	s.Get = func(ctx context.Context, node string, r harness.Read) ([]harness.Entry, int64, error) {
		hang(ctx, node)
		return healthy.Get(ctx, node, r)
	}
	s.Put = func(ctx context.Context, node, key, value string) (int64, error) {
		hang(ctx, node)
		return healthy.Put(ctx, node, key, value)
	}
	return s
}

// pollingStore has watches that report the state of their key whenever the store has changed.
func pollingStore() harness.Store[string] {
	s := journalStore()
	s.Prefixes, s.RequestProgress, s.Coalesces = false, nil, true
	s.Watch = func(ctx context.Context, node string, w harness.Watch, deliver func(harness.WatchResponse)) error {
		for next := max(w.Revision, 1); ; time.Sleep(200 * time.Millisecond) {
			entries, revision, err := s.Get(ctx, node, harness.Read{Key: w.Key})
			if err != nil {
				return err
			}
			event := harness.Event{Key: w.Key, Revision: revision, Deleted: true}
			for _, e := range entries {
				event = harness.Event{Key: e.Key, Value: e.Value, Revision: e.Revision}
			}
			if event.Revision >= next {
				deliver(harness.WatchResponse{Events: []harness.Event{event}})
				next = event.Revision + 1
			}
		}
	}
	return s
}

// refusingLog returns a log whose subscriptions fail with the error of refuse, if there is one.
func refusingLog(refuse func(ctx context.Context, node string, from int64) error) harness.Log[string] {
	l := journalLog()
	subscribe := l.Subscribe
	l.Subscribe = func(ctx context.Context, node, log string, from int64, deliver func(harness.Message)) error {
		if err := refuse(ctx, node, from); err != nil {
			return err
		}
		return subscribe(ctx, node, log, from, deliver)
	}
	return l
}

var errNotLeader = fmt.Errorf("%w: not the leader", harness.ErrNotApplied)

func logWithDamagedStart() harness.Log[string] {
	return refusingLog(func(_ context.Context, node string, from int64) error {
		switch {
		case node != "a":
			return errNotLeader
		case from <= 1:
			return errors.New("wrong checksum")
		}
		return nil
	})
}

func logOfOneNode() harness.Log[string] {
	l := journalLog()
	l.Connect = func(_ context.Context, c *harness.Client) (string, error) {
		if c.At != "a" {
			return "", errNotLeader
		}
		return c.At, nil
	}
	return l
}

func logWithRetention(declared bool) harness.Log[string] {
	l := refusingLog(func(ctx context.Context, _ string, from int64) error {
		now, err := journalTxn(ctx, "a", nil)
		if err == nil && from < now.Revision-10 {
			return harness.ErrCompacted
		}
		return err
	})
	l.DropsOldMessages = declared
	return l
}

// statedRetention returns a log that keeps 11 messages, and claims to keep some number.
func statedRetention(messages int) harness.Log[string] {
	l := logWithRetention(false)
	l.Retention = harness.Retention{Age: time.Hour, Messages: messages}
	return l
}

// logOfOneMessage keeps only its latest message.
func logOfOneMessage() harness.Log[string] {
	l := journalLog()
	subscribe := l.Subscribe
	l.DropsOldMessages = true
	l.Subscribe = func(ctx context.Context, node, log string, from int64, deliver func(harness.Message)) error {
		now, err := journalTxn(ctx, "a", nil)
		if err != nil {
			return err
		}
		return subscribe(ctx, node, log, max(from, now.Revision), deliver)
	}
	return l
}

func logWithShortStreams() harness.Log[string] {
	l := journalLog()
	subscribe := l.Subscribe
	l.Subscribe = func(ctx context.Context, node, log string, from int64, deliver func(harness.Message)) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		return subscribe(ctx, node, log, from, func(m harness.Message) {
			if ctx.Err() == nil {
				deliver(m)
			}
			if m.Offset >= from+5 {
				cancel()
			}
		})
	}
	return l
}

// waitingQueue has a Dequeue that waits for a message until its context ends.
func waitingQueue() harness.Queue[string] {
	q := journalQueue()
	dequeue := q.Dequeue
	q.Dequeue = func(ctx context.Context, node, queue string) (string, error) {
		for ctx.Err() == nil {
			if value, err := dequeue(ctx, node, queue); value != "" || err != nil {
				return value, err
			}
			time.Sleep(100 * time.Millisecond)
		}
		return "", ctx.Err()
	}
	return q
}

// hidingQueue hides a message for journalLease, and claims to hide it for some time.
func hidingQueue(visibility time.Duration) harness.Queue[string] {
	q := acknowledgedQueue()
	q.Visibility = visibility
	return q
}

// queueWithoutRemoval responds to an acknowledgment, and keeps the message.
func queueWithoutRemoval() harness.Queue[string] {
	q := acknowledgedQueue()
	receive := q.Receive
	q.Receive = func(ctx context.Context, node, queue string) (string, func(context.Context) error, error) {
		value, _, err := receive(ctx, node, queue)
		return value, func(context.Context) error { return nil }, err
	}
	return q
}

// jammedLock returns a lock that is held by no client, as long as isJammed says so.
func jammedLock(lease time.Duration, isJammed func(lock string) bool) harness.Lock[string] {
	l := journalLock(lease, true)
	acquire := l.Acquire
	l.Acquire = func(ctx context.Context, node, lock string) (harness.Grant, error) {
		if isJammed(lock) {
			return harness.Grant{}, harness.ErrLocked
		}
		return acquire(ctx, node, lock)
	}
	return l
}

func lockWithoutRenewals(lease time.Duration) harness.Lock[string] {
	l := journalLock(lease, true)
	acquire := l.Acquire
	l.Acquire = func(ctx context.Context, node, lock string) (harness.Grant, error) {
		grant, err := acquire(ctx, node, lock)
		grant.Renew = func(context.Context) (bool, error) { return false, nil }
		return grant, err
	}
	return l
}

// An answerTest is a system, and the kind of its problem with parts of its text. A system without a problem is Strict.
type answerTest struct {
	workload harness.Workload
	bug      string
	change   func(*harness.System)
	want     string
	mentions []string
}

func answerTests() map[string]answerTest {
	twoKeys := func(s *harness.System) { s.Keys = []string{"x", "y"} }
	nineNodes := func(s *harness.System) { s.Nodes = strings.Split("abcdefghi", "") }
	acceptLosses := func(s *harness.System) {
		s.Accept = []harness.Accepted{{Kind: harness.KindLostMessage, Reason: "known"}}
	}
	allowPuts := func(s *harness.System) { s.Allow.Failing = []string{"put"} }
	atFirst := func(string) bool { return age() < 12*time.Second }
	strict := func(s *harness.System) { s.Strict = true }
	manyClients := func(s *harness.System) { s.Clients = 8 }
	fromNow := func(w harness.Watch, _ int64) bool { return w.Revision == 0 }
	fromFuture := func(w harness.Watch, latest int64) bool { return w.Revision > latest+1 }
	return map[string]answerTest{
		"deaf watch from now":    {storeWithDeafWatches(fromNow), "", nil, harness.KindStalledStream, []string{"from now"}},
		"deaf future watch":      {storeWithDeafWatches(fromFuture), "", nil, harness.KindStalledStream, []string{"from revision"}},
		"only the initial state": {storeWithOnlyInitialState(), "", nil, harness.KindStalledStream, []string{"from now"}},
		"slow watches":           {storeWithSlowWatches(), "", nil, "", nil},

		"system recovers late": {hangingStore(7*time.Second, "a", "b"), "", manyClients, "", nil},
		"node recovers late":   {hangingStore(4*time.Second, "b"), "", manyClients, "", nil},
		"node never recovers":  {hangingStore(time.Hour, "b"), "", strict, harness.KindNoRecovery, []string{"b served nothing"}},

		"read-only key":              {storeWithReadOnlyKey(), "", nil, harness.KindKeepsFailing, []string{"put y", "read-only", "System.Settle"}},
		"read-only key is allowed":   {storeWithReadOnlyKey(), "", allowPuts, "", nil},
		"no live events":             {storeWithoutLiveEvents(), "", nil, harness.KindStalledStream, []string{"watch z"}},
		"coalescing":                 {pollingStore(), "", nil, "", nil},
		"damaged log":                {logWithDamagedStart(), "", nil, harness.KindFinalReadFails, []string{"last on a: wrong checksum"}},
		"one node serves":            {logOfOneNode(), "", nineNodes, "", nil},
		"short streams":              {logWithShortStreams(), "", nil, "", nil},
		"retention":                  {logWithRetention(true), "", nil, "", nil},
		"retention is not declared":  {logWithRetention(false), "", nil, harness.KindLostMessage, []string{"DropsOldMessages: true"}},
		"retention is stated":        {statedRetention(11), "", nil, "", nil},
		"retention is overstated":    {statedRetention(100), "", nil, harness.KindDroppedEarly, []string{"harness.Retention{"}},
		"dropped at once":            {logOfOneMessage(), "", nil, harness.KindDroppedEarly, []string{"5 messages"}},
		"visibility":                 {hidingQueue(journalLease), "", nil, "", nil},
		"visibility is overstated":   {hidingQueue(2 * journalLease), "", nil, harness.KindTwoConsumers, nil},
		"retention and a gap":        {logWithRetention(true), "skips events", nil, harness.KindGap, nil},
		"loss is accepted":           {journalLog(), "drops messages", acceptLosses, "", nil},
		"loss hides no duplicate":    {logWithRetention(false), "stores messages twice", acceptLosses, harness.KindDuplicateMessage, nil},
		"waiting dequeue":            {waitingQueue(), "", nil, "", nil},
		"waiting dequeue and loss":   {waitingQueue(), "drops messages", nil, harness.KindLostMessage, nil},
		"acknowledgments":            {acknowledgedQueue(), "", nil, "", nil},
		"no redelivery":              {acknowledgedQueue(), "never offers a message again", nil, harness.KindLostMessage, []string{"dead letter"}},
		"queue never drains":         {queueWithoutRemoval(), "", nil, harness.KindFinalReadFails, []string{"queue x"}},
		"long lease":                 {jammedLock(2*time.Second, atFirst), "", nil, "", nil},
		"long lease is not declared": {jammedLock(0, atFirst), "", nil, harness.KindNothingWorks, []string{"Lock.Lease"}},
		"jammed lock": {jammedLock(0, func(lock string) bool { return lock == "y" }), "", twoKeys,
			harness.KindKeepsFailing, []string{"acquire y", "the lock is held", "Lock.Lease"}},
		"renewals within a lease":  {lockWithoutRenewals(journalLease), "", nil, harness.KindUnfoundedRefusal, []string{"no fault"}},
		"renewals without a lease": {lockWithoutRenewals(0), "", nil, harness.KindUnfoundedRefusal, []string{"renew x"}},
	}
}

func answerSystems() harness.Systems {
	all := harness.Systems{}
	for name, c := range answerTests() {
		s := journalSystem(c.workload, c.bug)
		s.Strict = c.want == ""
		if c.change != nil {
			c.change(&s)
		}
		all["journal answers "+name] = s
	}
	return all
}

func TestLongMissingAnswersAreFindings(t *testing.T) {
	testenv.Long(t)
	tests := answerTests()
	for _, name := range slices.Sorted(maps.Keys(tests)) {
		t.Run(name, func(t *testing.T) {
			c := tests[name]
			seeds := uint64(8)
			if c.want != "" {
				seeds = 50 // a case uses only some features; most problems show with the first seed
			}
			for seed := uint64(1); seed <= seeds; seed++ {
				r, err := systems().Run(t.Context(), harness.Case{System: "journal answers " + name, Seed: seed})
				if err != nil {
					t.Fatal(err)
				}
				if r.Problem == "" {
					continue
				}
				isMissing := func(part string) bool { return !strings.Contains(r.Problem, part) }
				if !strings.HasPrefix(r.Problem, c.want+": ") || slices.ContainsFunc(c.mentions, isMissing) {
					t.Errorf("Run(seed %d): problem = %q, want kind %q with %q", seed, r.Problem, c.want, c.mentions)
				}
				t.Logf("seed %d: %s", seed, r.Problem)
				return
			}
			if c.want != "" {
				t.Errorf("Run() found no %q in %d seeds", c.want, seeds)
			}
		})
	}
}

func TestVisibilityAllowsForTheFaultsOfClocks(t *testing.T) {
	jump := nemesis.Fault{Kind: "clock-jump", Target: "a", By: nemesis.Duration{Duration: time.Minute}}
	drift := nemesis.Fault{Kind: "clock-drift", Target: "a", Rate: 3, For: nemesis.Duration{Duration: 2 * time.Second}}
	for seed := uint64(1); seed <= 50; seed++ { // not each case abandons messages
		c := harness.Case{System: "journal answers visibility is overstated", Seed: seed}
		r, err := systems().Run(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		if r.Problem == "" {
			continue
		}
		for _, fault := range []nemesis.Fault{jump, drift} {
			c.Faults = []nemesis.Fault{fault}
			if r, err := systems().Run(t.Context(), c); err != nil || r.Problem != "" {
				t.Errorf("Run(seed %d) with a %s = %q, %v; want no problem", seed, fault.Kind, r.Problem, err)
			}
		}
		return
	}
	t.Error("Run() without faults found no problem in 50 seeds, want one")
}

func TestClientsLeaveWithoutALock(t *testing.T) {
	for seed := uint64(1); seed <= 5; seed++ {
		r, err := systems().Run(t.Context(), journalCase("lease", "", seed))
		if err != nil {
			t.Fatal(err)
		}
		last := map[int]linearizability.Op{} // by client
		for _, o := range r.History {
			if o.Outcome == linearizability.OK {
				last[o.Client] = o
			}
		}
		for client, o := range last {
			if o.Kind != "release" {
				t.Errorf("Run(seed %d): the last success of client %d is %+v, want a release", seed, client, o)
			}
		}
	}
}

func TestTwoHoldersNameThePause(t *testing.T) {
	for seed := uint64(1); seed <= 50; seed++ { // not each case has pauses
		r, err := systems().Run(t.Context(), journalCase("mutex", "", seed))
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(r.Problem, harness.KindTwoHolders) && strings.Contains(r.Problem, " was paused from ") {
			return
		}
	}
	t.Error("Run() named no pause of a holder in 50 seeds, want one")
}
