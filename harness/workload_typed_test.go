package harness_test

import (
	"bytes"
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// The adapters of the journal. A connection is only the name of a node, since each request dials it.

func connectToJournal(_ context.Context, c *harness.Client) (string, error) { return c.At, nil }

func askJournal(ctx context.Context, node string, request journalRequest) (response journalResponse, err error) {
	err = callJournal(ctx, node, request, func(r journalResponse) { response = r })
	return response, err
}

func journalTxn(ctx context.Context, node string, conditions []harness.Condition, steps ...harness.Step) (journalResponse, error) {
	return askJournal(ctx, node, journalRequest{Verb: "txn", Txn: harness.Txn{If: conditions, Then: steps}})
}

func journalStore() harness.Store[string] {
	return harness.Store[string]{
		Prefixes: true, PastReads: true, LocalReads: true, MaxValueSize: 100,
		Connect: connectToJournal,
		Get: func(ctx context.Context, node string, r harness.Read) (entries []harness.Entry, _ int64, _ error) {
			keys := []string{r.Key}
			if r.Prefix {
				keys = []string{"x", "y", "z"}
			}
			var steps []harness.Step
			for _, key := range keys {
				steps = append(steps, harness.Step{Kind: linearizability.Get, Key: key, Revision: r.Revision})
			}
			if !r.Local {
				node = "a"
			}
			response, err := journalTxn(ctx, node, nil, steps...)
			for _, s := range response.Steps {
				entries = append(entries, s.Entries...)
			}
			return entries, response.Revision, err
		},
		Put: func(ctx context.Context, _, key, value string) (int64, error) {
			r, err := journalTxn(ctx, "a", nil, harness.Step{Kind: linearizability.Put, Key: key, Value: value})
			return r.Revision, err
		},
		Delete: func(ctx context.Context, _, key string) (bool, int64, error) {
			r, err := journalTxn(ctx, "a", nil, harness.Step{Kind: linearizability.Delete, Key: key})
			return err == nil && r.Steps[0].Deleted, r.Revision, err
		},
		CompareAndSwap: func(ctx context.Context, _ string, c harness.Condition, value string) (bool, int64, error) {
			r, err := journalTxn(ctx, "a", []harness.Condition{c}, harness.Step{Kind: linearizability.Put, Key: c.Key, Value: value})
			return r.Succeeded, r.Revision, err
		},
		Txn: func(ctx context.Context, _ string, t harness.Txn) (harness.TxnResult, error) {
			r, err := askJournal(ctx, "a", journalRequest{Verb: "txn", Txn: t})
			return r.TxnResult, err
		},
		Compact: func(ctx context.Context, _ string, revision int64) error {
			_, err := askJournal(ctx, "a", journalRequest{Verb: "compact", Revision: revision})
			return err
		},
		Watch: func(ctx context.Context, node string, w harness.Watch, deliver func(harness.WatchResponse)) error {
			request := journalRequest{Verb: "watch", Key: w.Key, Prefix: w.Prefix, Revision: w.Revision}
			return callJournal(ctx, node, request, func(r journalResponse) { deliver(r.Watch) })
		},
		RequestProgress: func(ctx context.Context, node string) error {
			_, err := askJournal(ctx, node, journalRequest{Verb: "progress"})
			return err
		},
	}
}

// plainStore has only the required parts, and reports no revision of the store.
func plainStore() harness.Store[string] {
	full := journalStore()
	return harness.Store[string]{
		Connect: full.Connect,
		Get: func(ctx context.Context, node string, r harness.Read) ([]harness.Entry, int64, error) {
			entries, _, err := full.Get(ctx, node, r)
			return entries, 0, err
		},
		Put: func(ctx context.Context, node, key, value string) (int64, error) {
			_, err := full.Put(ctx, node, key, value)
			return 0, err
		},
	}
}

func appendToJournal(ctx context.Context, _, key, value string) (int64, error) {
	r, err := askJournal(ctx, "a", journalRequest{Verb: "append", Key: key, Txn: harness.Txn{Then: []harness.Step{{Value: value}}}})
	return r.Revision, err
}

func journalLog() harness.Log[string] {
	return harness.Log[string]{
		Connect: connectToJournal, Append: appendToJournal, MaxValueSize: 100,
		Subscribe: func(ctx context.Context, node, log string, from int64, deliver func(harness.Message)) error {
			return callJournal(ctx, node, journalRequest{Verb: "watch", Key: log, Revision: max(from, 1)}, func(r journalResponse) {
				for _, e := range r.Watch.Events {
					deliver(harness.Message{Offset: e.Revision, Value: e.Value})
				}
			})
		},
	}
}

func journalQueue() harness.Queue[string] {
	return harness.Queue[string]{
		Connect: connectToJournal, FIFO: true,
		Enqueue: func(ctx context.Context, node, queue, value string) error {
			_, err := appendToJournal(ctx, node, queue, value)
			return err
		},
		Dequeue: func(ctx context.Context, node, _ string) (string, error) {
			r, err := askJournal(ctx, node, journalRequest{Verb: "dequeue"})
			return r.Value, err
		},
	}
}

// acknowledgedQueue offers a message again unless it is acknowledged in time, so two consumers may remove it.
func acknowledgedQueue() harness.Queue[string] {
	q := journalQueue()
	q.Dequeue, q.Duplicates = nil, true
	q.Receive = func(ctx context.Context, node, _ string) (string, func(context.Context) error, error) {
		r, err := askJournal(ctx, node, journalRequest{Verb: "receive"})
		return r.Value, func(ctx context.Context) error {
			_, err := askJournal(ctx, node, journalRequest{Verb: "acknowledge", Revision: r.Revision})
			return err
		}, err
	}
	return q
}

func journalLock(lease time.Duration, fenced bool) harness.Lock[string] {
	return harness.Lock[string]{
		Connect: connectToJournal, Lease: lease, Fenced: fenced,
		Acquire: func(ctx context.Context, node, lock string) (harness.Grant, error) {
			granted, err := askJournal(ctx, node, journalRequest{Verb: "acquire", Key: lock})
			return harness.Grant{
				Token: granted.Revision,
				Renew: func(ctx context.Context) (bool, error) {
					r, err := askJournal(ctx, node, journalRequest{Verb: "renew", Key: lock, Revision: granted.Revision})
					return r.Succeeded, err
				},
				Release: func(ctx context.Context) error {
					_, err := askJournal(ctx, node, journalRequest{Verb: "release", Key: lock, Revision: granted.Revision})
					return err
				},
			}, err
		},
	}
}

// journalWorkloads returns the workloads of the journal, by name.
func journalWorkloads() map[string]harness.Workload {
	unwatched, incomplete := journalStore(), journalStore()
	unwatched.Watch, unwatched.RequestProgress = nil, nil
	incomplete.Txn = func(context.Context, string, harness.Txn) (harness.TxnResult, error) {
		return harness.TxnResult{Succeeded: true}, nil
	}
	tolerantLog, tolerantQueue := journalLog(), journalQueue()
	tolerantLog.Duplicates, tolerantQueue.Duplicates = true, true
	return map[string]harness.Workload{
		"store": journalStore(), "plain store": plainStore(), "unwatched store": unwatched, "incomplete store": incomplete,
		"log": journalLog(), "log with duplicates": tolerantLog,
		"queue": journalQueue(), "queue with duplicates": tolerantQueue, "acknowledged queue": acknowledgedQueue(),
		"lease": journalLock(journalLease, true), "fenced lock": journalLock(0, true), "mutex": journalLock(0, false),
	}
}

// journalBugs lists a bug for each anomaly.
var journalBugs = []struct{ workload, bug, want string }{
	{"store", "damages values", "read of a value that was never written"},
	{"store", "applies what it refuses", "failed write that took effect"},
	{"store", "applies writes twice", "two revisions of one write"},
	{"store", "forgets at a restart", "revision that went back"},
	{"store", "reads are stale", "stale read"},
	{"store", "local reads go back", "index that went back"},
	{"store", "ignores conditions", "wrong result of a condition"},
	{"unwatched store", "replica ignores changes", "two states of one revision"},
	{"unwatched store", "replica stops", "a node lags in the end"},
	{"plain store", "reads are stale", "stale read"},
	{"store", "skips events", "gap in a stream"},
	{"store", "compacts too much", "stream that starts too late"},
	{"store", "starts at the present", "stream that starts too early"},
	{"store", "repeats events", "duplicate in a stream"},
	{"store", "reverses events", "stream out of order"},
	{"store", "watches all keys", "event of another key"},
	{"store", "reports progress early", "progress ahead of the events"},
	{"store", "reports progress before the start", "progress that went back"},
	{"store", "watches hang", "stream that stalls"},
	{"log", "drops messages", "lost message"},
	{"log", "invents messages", "read of a value that was never written"},
	{"log", "stores messages twice", "duplicate message"},
	{"log", "reports the next offset", "two messages at one offset"},
	{"log", "reports the first offset", "offset that went back"},
	{"log", "repeats events", "duplicate in a stream"},
	{"log with duplicates", "stores messages twice", ""},
	{"log with duplicates", "repeats events", ""},
	{"queue", "drops messages", "lost message"},
	{"queue", "invents messages", "read of a value that was never written"},
	{"queue", "stores messages twice", "duplicate message"},
	{"queue", "takes the newest", "message out of order"},
	{"queue with duplicates", "stores messages twice", ""},
	{"lease", "grants a held lock", "two holders of a lock"},
	{"mutex", "", "two holders of a lock"}, // a holder is paused for longer than the lease
	{"fenced lock", "forgets at a restart", "two holders of one token"},
	{"fenced lock", "counts down", "token that went back"},
}

func journalName(workload, bug string) string {
	return strings.TrimSpace("journal " + workload + " " + bug)
}

// journalSystem returns a workload on a journal with a bug. A store or log has a replica.
func journalSystem(w harness.Workload, bug string) harness.System {
	s := harness.System{
		Nodes:    []string{"a"},
		Main:     func(node string) sim.Main { return sim.Main{Func: (&journal{node: node, bug: bug}).main} },
		Workload: w, Clients: 2,
		Duration: 2 * time.Second, Settle: time.Second, Timeout: 300 * time.Millisecond,
		Faults: nemesis.Mix{Kinds: []string{"partition", "loss", "slow-link", "kill", "power", "pause"}},
	}
	switch w.(type) {
	case harness.Store[string], harness.Log[string]:
		s.Nodes = []string{"a", "b"}
	}
	s.Disk.Ordered = true
	return s
}

// journalSystems returns each workload on the correct journal, and those of journalBugs and answerTests.
func journalSystems() harness.Systems {
	all, workloads := answerSystems(), journalWorkloads()
	add := func(workload, bug string) {
		all[journalName(workload, bug)] = journalSystem(workloads[workload], bug)
	}
	for workload := range workloads {
		add(workload, "")
	}
	for _, c := range journalBugs {
		add(c.workload, c.bug)
	}
	add("log", "fills up")
	return all
}

// journalCase returns a case without faults, unless the bug needs a restart.
func journalCase(workload, bug string, seed uint64) harness.Case {
	c := harness.Case{System: journalName(workload, bug), Seed: seed}
	if strings.Contains(bug, "restart") {
		kill := nemesis.Fault{Kind: "kill", Target: "a"}
		kill.At.Duration, kill.For.Duration = 1500*time.Millisecond, 100*time.Millisecond
		c.Faults = []nemesis.Fault{kill}
	}
	return c
}

func TestLongTypedWorkloadsNameEachAnomaly(t *testing.T) {
	testenv.Long(t)
	const maxSeeds = 200 // a case uses only some features; most bugs show with the first seed
	for _, c := range journalBugs {
		t.Run(c.workload+"/"+c.bug, func(t *testing.T) {
			for seed := uint64(1); seed <= maxSeeds; seed++ {
				r, err := systems().Run(t.Context(), journalCase(c.workload, c.bug, seed))
				switch {
				case err != nil:
					t.Fatal(err)
				case c.want == "" && r.Problem != "":
					t.Fatalf("Run(seed %d): problem = %q, want none", seed, r.Problem)
				case c.want == "":
					return
				case strings.HasPrefix(r.Problem, c.want+": "):
					if len(r.Anomalies[0].Ops) == 0 {
						t.Errorf("Run(seed %d): anomaly %q has no operations, want some", seed, r.Problem)
					}
					t.Logf("seed %d: %s", seed, r.Problem)
					return
				}
			}
			t.Errorf("Run() found no %q in %d seeds", c.want, maxSeeds)
		})
	}
}

func TestLongTypedWorkloadsPassOnACorrectProgram(t *testing.T) {
	testenv.Long(t)
	for workload, cases := range map[string]uint64{"store": 200, "log": 200, "queue": 200, "lease": 200, "plain store": 20,
		"acknowledged queue": 100} {
		t.Run(workload, func(t *testing.T) {
			systems().Test(t, journalName(workload, ""), harness.Search{Last: cases, Shrink: -1})
		})
	}
}

func TestTypedWorkloadsUseAllTheirParts(t *testing.T) {
	for workload, kinds := range map[string][]string{
		"store": {"get", "put", "delete", "cas", "txn", "compact", "watch"},
		"log":   {"append", "subscribe"}, "queue": {"enqueue", "dequeue"}, "lease": {"acquire", "renew", "release"},
	} {
		for seed := uint64(1); len(kinds) > 0; seed++ {
			r, err := systems().Run(t.Context(), journalCase(workload, "", seed))
			if err != nil || r.Problem != "" || seed > 50 {
				t.Fatalf("Run(%s, seed %d): problem = %q, %v; want none, and operations of kinds %v", workload, seed, r.Problem, err, kinds)
			}
			for _, o := range r.History {
				kinds = slices.DeleteFunc(kinds, func(k string) bool { return k == string(o.Kind) && o.Outcome == linearizability.OK })
			}
		}
	}
}

func TestAnomalyOfAStreamIsOnThePage(t *testing.T) {
	var lines, page bytes.Buffer
	r, err := systems().Replay(t.Context(), journalCase("log", "repeats events", 1),
		harness.ReplayOptions{Lines: &lines, Brief: true, Page: &page})
	if err != nil || len(r.Anomalies) == 0 {
		t.Fatalf("Replay() = %q, %v; want an anomaly", r.Problem, err)
	}
	delivery := r.History[r.Anomalies[0].Ops[0]]
	if delivery.Kind != "subscribe" || !strings.Contains(lines.String(), delivery.Seen) {
		t.Errorf("Replay() printed\n%s\nwant the delivery %+v", &lines, delivery)
	}
	if data := page.String(); !strings.Contains(data, "duplicate in a stream") || !strings.Contains(data, delivery.Seen) {
		t.Errorf("the page lacks the anomaly %q or its delivery %q", r.Problem, delivery.Seen)
	}
}

func TestHoldersOfALockArePaused(t *testing.T) {
	paused := regexp.MustCompile(`client\d +life +pause`)
	for seed := uint64(1); seed <= 50; seed++ { // not each case has pauses
		var lines bytes.Buffer
		r, err := systems().Replay(t.Context(), journalCase("lease", "", seed), harness.ReplayOptions{Lines: &lines})
		if err != nil || r.Problem != "" {
			t.Fatalf("Replay(seed %d) = %q, %v; want no problem", seed, r.Problem, err)
		}
		if paused.Match(lines.Bytes()) {
			return
		}
	}
	t.Error("Replay() paused no client in 50 seeds, want a pause")
}

func TestStreamsDoNotHideThatNothingWorks(t *testing.T) {
	r, err := systems().Run(t.Context(), journalCase("log", "fills up", 1))
	if want := "nothing works: "; err != nil || !strings.HasPrefix(r.Problem, want) {
		t.Errorf("Run() = %q, %v; want prefix %q", r.Problem, err, want)
	}
}

func TestIncompleteResultOfATxnIsAnError(t *testing.T) {
	for seed := uint64(1); seed <= 50; seed++ { // not each case has transactions
		if _, err := systems().Run(t.Context(), journalCase("incomplete store", "", seed)); err != nil {
			if want := "the Store's Txn returned 0 Steps"; !strings.Contains(err.Error(), want) {
				t.Errorf("Run() = %v, want an error containing %q", err, want)
			}
			return
		}
	}
	t.Error("Run() returned no error in 50 seeds, want one")
}

func TestInvalidTypedWorkloadsAreRefused(t *testing.T) {
	withoutWatch, hugeValues := journalStore(), journalLog()
	withoutWatch.Watch, hugeValues.MaxValueSize = nil, 1<<30
	twoWays := acknowledgedQueue()
	twoWays.Dequeue = journalQueue().Dequeue
	unhidden := journalQueue()
	unhidden.Visibility = time.Second
	get := []linearizability.Op{{Kind: linearizability.Get, Key: "x"}}
	for want, s := range map[string]harness.System{
		"a Store needs Connect, Get and Put":         {Workload: harness.Store[string]{}},
		"a Log needs Connect, Append and Subscribe":  {Workload: harness.Log[string]{}},
		"a Queue needs Connect, Enqueue and Dequeue": {Workload: harness.Queue[string]{}},
		"a Lock needs Connect and Acquire":           {Workload: &harness.Lock[string]{}},
		"both Dequeue and Receive":                   {Workload: twoWays},
		"RequestProgress needs Watch":                {Workload: withoutWatch},
		"MaxValueSize is 1073741824":                 {Workload: hugeValues},
		"Visibility needs Receive":                   {Workload: unhidden},
		"Visibility is -1s":                          {Workload: hidingQueue(-time.Second)},
		"Retention.Messages is -1":                   {Workload: statedRetention(-1)},
		"Lease is -1s":                               {Workload: journalLock(-time.Second, false)},
		"leave out Generate":                         {Workload: journalStore(), Generate: generate},
		"keys must differ":                           {Workload: journalStore(), Keys: []string{"x", "x"}},
		"it needs LocalReads":                        {Workload: plainStore(), Agree: get},
		"leave out Agree":                            {Workload: journalQueue(), Agree: get},
	} {
		s.Nodes, s.Main = []string{"a", "b"}, func(string) sim.Main { return sim.Main{} }
		_, err := harness.Systems{"s": s}.Run(t.Context(), harness.Case{System: "s"})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Run() = %v, want an error containing %q", err, want)
		}
	}
}
