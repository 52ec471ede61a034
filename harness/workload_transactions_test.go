package harness_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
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

// ledgerTransactions returns the adapter of a ledger, without Connect and Open.
func ledgerTransactions() harness.Transactions[ledgerClient, ledgerClient] {
	send := func(ctx context.Context, tx ledgerClient, request LedgerRequest) error {
		_, err := tx.do(ctx, request)
		if errors.Is(err, ledgerConflict{}) {
			return fmt.Errorf("%w: %w", harness.ErrAborted, err)
		}
		return err
	}
	scan := func(ctx context.Context, tx ledgerClient, from, to string) ([]harness.Entry, error) {
		return tx.do(ctx, LedgerRequest{Verb: "scan", Key: from, To: to})
	}
	return harness.Transactions[ledgerClient, ledgerClient]{
		Isolation: harness.Serializable, MaxValueSize: 100,
		Close: func(c ledgerClient) error { return c.close() },
		Begin: func(ctx context.Context, c ledgerClient, _ bool) (ledgerClient, error) { return c.begin(ctx) },
		Scan:  scan,
		Get: func(ctx context.Context, tx ledgerClient, key string) (string, error) {
			entries, err := scan(ctx, tx, key, key+"\x00")
			if len(entries) == 0 {
				return "", err
			}
			return entries[0].Value, err
		},
		Put: func(ctx context.Context, tx ledgerClient, key, value string) error {
			return send(ctx, tx, LedgerRequest{Verb: "put", Key: key, Value: value})
		},
		Delete: func(ctx context.Context, tx ledgerClient, key string) error {
			return send(ctx, tx, LedgerRequest{Verb: "put", Key: key})
		},
		Commit: func(ctx context.Context, tx ledgerClient) error { return send(ctx, tx, LedgerRequest{Verb: "commit"}) },
		Rollback: func(ctx context.Context, tx ledgerClient) error {
			return send(ctx, tx, LedgerRequest{Verb: "rollback"})
		},
	}
}

// ledgerBugs lists a workload, a bug of its ledger, and the kind of problem that a run reports first. "" is none.
var ledgerBugs = []struct{ workload, bug, want string }{
	{"embedded", "guards nothing", harness.KindLostUpdate},
	{"embedded", "guards only writes", harness.KindWriteSkew},
	{"embedded", "guards no ranges", harness.KindPhantom},
	{"embedded", "reads the latest state", harness.KindUnrepeatableRead},
	{"embedded", "keeps old versions for a second", harness.KindUnrepeatableRead}, // only a long reader sees that
	{"embedded", "replays nothing at a restart", harness.KindLostTransaction},
	{"embedded", "replays a part at a restart", harness.KindHalfApplied},
	{"embedded", "replays no deletions at a restart", harness.KindDeletedKey},
	{"read committed", "shows open writes", harness.KindAbortedRead},
	{"read committed", "reads the latest state", ""},
	{"snapshots in any order", "guards only writes", ""},
	{"snapshots in any order", "replays nothing at a restart", harness.KindLostTransaction},
	{"server", "guards only writes", harness.KindWriteSkew},
	{"SQL server", "guards no ranges", harness.KindPhantom},
	{"SQL server", "replays no deletions at a restart", harness.KindDeletedKey},
	{"SQL server", "hangs in some commits", ""}, // and so does its driver
}

func ledgerName(workload, bug string) string {
	return strings.TrimSpace("ledger " + workload + " " + bug)
}

func ledgerSystem(workload, bug string) harness.System {
	s := harness.System{
		Duration: 5 * time.Second, Settle: time.Second,
		Faults: nemesis.Mix{Kinds: []string{"partition", "loss", "slow-link", "kill", "restart", "power", "pause"}},
	}
	s.Disk.Ordered = true
	w := ledgerTransactions()
	q := harness.SQL{Driver: "ledger", Level: sql.LevelSerializable, Isolation: harness.Serializable}
	if strings.HasSuffix(workload, "server") {
		s.Nodes = []string{"a"}
		s.Main = func(string) sim.Main { return sim.Main{Func: func() { serveLedger(bug) }} }
		w.Connect, q.Source = dialLedger, "server {node}"
	} else {
		w.Open = func(dir string) (ledgerClient, error) { return embeddedLedger(dir, bug) }
		q.Source = "embedded {dir}"
	}
	switch workload {
	case "read committed":
		w.Isolation, w.Order = harness.ReadCommitted, harness.SessionOrder
	case "snapshots in any order":
		w.Isolation, w.Order = harness.SnapshotIsolation, harness.AnyOrder
	}
	s.Workload = w
	if strings.HasPrefix(workload, "SQL") {
		s.Workload = q
	}
	return s
}

func ledgerWorkloads() []string { return []string{"embedded", "server", "SQL embedded", "SQL server"} }

func ledgerSystems() harness.Systems {
	all := harness.Systems{}
	for _, workload := range ledgerWorkloads() {
		all[ledgerName(workload, "")] = ledgerSystem(workload, "")
	}
	for _, c := range ledgerBugs {
		all[ledgerName(c.workload, c.bug)] = ledgerSystem(c.workload, c.bug)
	}
	accepting := ledgerSystem("embedded", "guards no ranges")
	accepting.Accept = []harness.Accepted{{Kind: harness.KindPhantom, Reason: "it promises repeatable read"}}
	all["ledger with accepted phantoms"] = accepting
	return all
}

// ledgerCase returns a case without faults, unless the bug needs a restart.
func ledgerCase(workload, bug string, seed uint64) harness.Case {
	c := journalCase(workload, bug, seed)
	c.System = ledgerName(workload, bug)
	return c
}

// findLedgerRun returns the first run whose problem has a kind, and which meets all conditions. A case uses only some features,
// so it tries many seeds.
func findLedgerRun(t *testing.T, workload, bug, kind string, conditions ...func(harness.Result) bool) harness.Result {
	t.Helper()
	const maxSeeds = 200
	for seed := uint64(1); seed <= maxSeeds; seed++ {
		r, err := systems().Run(t.Context(), ledgerCase(workload, bug, seed))
		if err != nil {
			t.Fatal(err)
		}
		isUnfit := slices.ContainsFunc(conditions, func(holds func(harness.Result) bool) bool { return !holds(r) })
		if strings.HasPrefix(r.Problem, kind+": ") && !isUnfit {
			t.Logf("seed %d: %s", seed, r.Problem)
			return r
		}
	}
	t.Fatalf("Run() found no suitable %q in %d seeds", kind, maxSeeds)
	return harness.Result{}
}

func TestLongTransactionsNameEachAnomaly(t *testing.T) {
	testenv.Long(t)
	for _, c := range ledgerBugs {
		t.Run(c.workload+"/"+c.bug, func(t *testing.T) {
			if c.want != "" {
				findLedgerRun(t, c.workload, c.bug, c.want)
				return
			}
			for seed := uint64(1); seed <= 5; seed++ {
				if r, err := systems().Run(t.Context(), ledgerCase(c.workload, c.bug, seed)); err != nil || r.Problem != "" {
					t.Fatalf("Run(seed %d): problem = %q, %v; want none", seed, r.Problem, err)
				}
			}
		})
	}
}

func TestLongTransactionsPassOnACorrectDatabase(t *testing.T) {
	testenv.Long(t)
	for _, workload := range ledgerWorkloads() {
		t.Run(workload, func(t *testing.T) {
			systems().Test(t, ledgerName(workload, ""), harness.Search{Last: 10, Shrink: -1})
		})
	}
}

func TestTransactionsCarryLoads(t *testing.T) {
	c := ledgerCase("embedded", "", 1)
	c.Writes, c.Size, c.Bursts = 100, 100, 4
	r, err := systems().Run(t.Context(), c)
	if err != nil || r.Problem != "" {
		t.Fatalf("Run(): problem = %q, %v; want none", r.Problem, err)
	}
	readsPaddedWrite := func(o linearizability.Op) bool {
		return o.Kind == "read-only txn" && strings.HasPrefix(o.Key, "b") && strings.Contains(o.Seen, "+")
	}
	if !slices.ContainsFunc(r.History, readsPaddedWrite) {
		t.Error("Run(): no transaction reads a further write with padding, want one in the final phase")
	}

	c.Once = 1
	if _, err := systems().Run(t.Context(), c); err == nil || !strings.Contains(err.Error(), "leave out once") {
		t.Errorf("Run(once: 1) = %v, want an error that says to leave out once", err)
	}
}

func TestSQLNeedsNoReadOnlyTransactions(t *testing.T) {
	r, err := systems().Run(t.Context(), ledgerCase("SQL embedded", "", 1))
	if err != nil || r.Problem != "" {
		t.Fatalf("Run(): problem = %q, %v; want none", r.Problem, err)
	}
	isRead := func(o linearizability.Op) bool { return o.Kind == "read-only txn" && o.Outcome == linearizability.OK }
	if !slices.ContainsFunc(r.History, isRead) {
		t.Error("Run(): no read-only txn succeeded, want those of the final phase at least")
	}
}

func TestAcceptedPhantomsFailNoRun(t *testing.T) {
	hasOneProblem := func(r harness.Result) bool { return len(r.Problems) == 1 }
	c := findLedgerRun(t, "embedded", "guards no ranges", harness.KindPhantom, hasOneProblem).Case
	c.System = "ledger with accepted phantoms"
	r, err := systems().Run(t.Context(), c)
	if err != nil || r.Problem != "" || len(r.Problems) != 1 {
		t.Errorf("Run() = the problems %+v, %v; want only an accepted phantom", r.Problems, err)
	}
}

func TestOneCycleIsPrintedAndOnThePage(t *testing.T) {
	beginsWithAPair := func(r harness.Result) bool { return len(r.Anomalies) > 1 && len(r.Anomalies[0].Ops) == 2 }
	r, data := replayWithPage(t, findLedgerRun(t, "embedded", "guards nothing", harness.KindLostUpdate, beginsWithAPair).Case)
	text := r.Describe()
	if strings.Count(text, "\n  A: client ") != 1 {
		t.Errorf("Describe() = %s\nwant the steps of one anomaly", text)
	}
	checkText(t, "Describe()", text, "\n  B must come before A, since ", "\nalso: "+string(r.Anomalies[1].Kind))

	finding := data.Verdicts[0].Findings[0]
	if len(finding.Cycle) != 2 || len(finding.Ops) != 2 {
		t.Fatalf("the page has the finding %+v, want a cycle of two operations", finding)
	}
	what := data.Texts[data.Ops.Rows[finding.Ops[0]][slices.Index(data.Ops.Columns, "what")]]
	steps := r.History[finding.Ops[0]].Seen
	if steps == "" || !strings.Contains(what, steps) {
		t.Errorf("the page describes the first transaction as %q, want its steps %q", what, steps)
	}
}

func TestOwnAnomaliesMayHaveSeveralLines(t *testing.T) {
	r := harness.Result{Problem: "job lost: first\njob"}
	for _, job := range []string{"first", "second", "third", "fourth"} {
		r.Anomalies = append(r.Anomalies, linearizability.Anomaly{Kind: "job lost", Text: job + "\njob"})
	}
	checkText(t, "Describe()", r.Describe(), "first\njob", "second\njob", "third\njob", "and 1 more")
}

func TestInvalidTransactionsAreRefused(t *testing.T) {
	type transactions = harness.Transactions[ledgerClient, ledgerClient]
	server := func(change func(*transactions)) transactions {
		w := ledgerTransactions()
		w.Connect = dialLedger
		change(&w)
		return w
	}
	valid := server(func(*transactions) {})
	get := []linearizability.Op{{Kind: linearizability.Get, Key: "x"}}
	for want, s := range map[string]harness.System{
		"needs Begin, Get, Put, Commit and Rollback": {Workload: server(func(w *transactions) { w.Rollback = nil })},
		"needs either Connect, for a server":         {Workload: ledgerTransactions()},
		"set Isolation":                              {Workload: server(func(w *transactions) { w.Isolation = 0 })},
		"field Order is 7":                           {Workload: server(func(w *transactions) { w.Order = 7 })},
		"field Env needs Open":                       {Workload: server(func(w *transactions) { w.Env = []string{"A=1"} })},
		"MaxValueSize is -1":                         {Workload: server(func(w *transactions) { w.MaxValueSize = -1 })},
		"leave out Keys":                             {Workload: valid, Keys: []string{"x"}},
		"leave out Agree":                            {Workload: valid, Agree: get},
		"leave out Nodes, Main and Program":          {Workload: ledgerSystem("embedded", "").Workload},
		`there is no SQL driver "pgx"`:               {Workload: harness.SQL{Driver: "pgx", Source: "{node}"}},
		"field Source needs either {node}":           {Workload: &harness.SQL{Driver: "ledger", Source: "test.db"}},
	} {
		s.Nodes, s.Main = []string{"a", "b"}, func(string) sim.Main { return sim.Main{} }
		_, err := harness.Systems{"s": s}.Run(t.Context(), harness.Case{System: "s"})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Run() = %v, want an error containing %q", err, want)
		}
	}
}
