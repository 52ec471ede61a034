package workload

import (
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/fsm"
	"tribune/internal/testenv"
	"tribune/scenarios/cluster"
	"tribune/scenarios/spec"
	"tribune/scenarios/suite/canary"
	"tribune/sim"
)

// usage records for each RPC method of the servers, and for each table of their store, whether a run used it.
type usage map[string]bool

// TestLongEachRequestAndTableIsExercised checks that the workloads together call nearly every RPC method, and add
// a row to every table. The clients that restore snapshots get a separate run, because a restore replaces the state
// that the other workloads rely on.
func TestLongEachRequestAndTableIsExercised(t *testing.T) {
	testenv.Long(t)
	used := usage{}
	for _, program := range []string{"usage", "usage with restores"} {
		found, err := canary.Result[usage](t.Context(), program)
		if err != nil {
			t.Fatal(err)
		}
		for name, wasUsed := range found {
			used[name] = used[name] || wasUsed
		}
	}
	if !used["request KV.Apply"] || !used["table kvs"] {
		t.Fatalf("usage = %v, want true for \"request KV.Apply\" and \"table kvs\"", used)
	}
	delete(used, "request Raft.Claim") // sent only by a starting server whose address differs from the one in raft
	delete(used, "request Raft.Index") // sent only by followers of 0.2.0, as in upgrade storms
	// Sent only by a secondary datacenter whose built-in CA is in use. The tests of package agent cover it.
	delete(used, "request ConnectCA.CrossSign")
	delete(used, "request Operator.RaftVerify") // it changes no state, so stepwise storms send it (stepwise/routes.yaml)
	delete(used, "request WAN.Routes")          // sent only after a route is lost, as in wan-lost-route and in storms
	// Sent only after a comparison has found a difference. The tests of package agent cover them.
	delete(used, "request Raft.VerifyRemember")
	delete(used, "request Raft.VerifyRows")
	for _, name := range slices.Sorted(maps.Keys(used)) {
		if !used[name] {
			t.Errorf("no workload exercises the %s; add it to the generator and the model in package apimodel", name)
		}
	}
}

func usageOfAll(w *sim.World) usage {
	s := spec.Defaults()
	s.Topology = spec.Topology{Servers: 3, Agents: 2, Clients: 1}
	s.Datacenters = []spec.Datacenter{{Region: "europe-west1"}, {Region: "europe-north1", Servers: 1}}
	s.Agent.Encryption = spec.EncryptionRotating
	for _, g := range Groups() {
		s.Workload.Groups = s.Workload.Groups.With(g.Key, 1)
	}
	s.Workload.Groups = s.Workload.Groups.With(spec.Restorers, 0).With("recoverers", 0).With(spec.Fuzzers, 8)
	s.Duration.Duration *= 2 // so that the fuzzers complete their cycles of rare requests
	return usageOf(w, s)
}

func usageWithRestores(w *sim.World) usage {
	s := spec.Defaults()
	s.Topology = spec.Topology{Servers: 1, Clients: 1}
	s.Workload.Groups = spec.Sizes{spec.Restorers: 1}
	return usageOf(w, s)
}

func usageOf(w *sim.World, s spec.Scenario) usage {
	s.Workload.Rate = 2
	c := cluster.New(w, spec.NewPlan(s, 1))
	defer c.Close()
	m := cluster.NewMonitor(c)
	clients := New(c, m)
	m.Start()
	servers := slices.Concat(c.Plan.ServerNames(), c.Plan.RemoteServers())
	for _, name := range servers {
		c.StartAgent(name)
	}
	clients.Start()
	time.Sleep(s.Duration.Duration)

	used := usage{}
	for _, name := range servers {
		var metrics strings.Builder
		w.Node(name).Do(func() { must(c.Agent(name).Metrics().WriteText(&metrics)) })
		counters := regexp.MustCompile(`consul_rpc_handled\{method="(.*)"\} (.*)`)
		for _, counter := range counters.FindAllStringSubmatch(metrics.String(), -1) {
			used["request "+counter[1]] = used["request "+counter[1]] || counter[2] != "0"
		}
	}
	f, err := fsm.New(slog.New(slog.DiscardHandler), func(string, time.Duration) {})
	must(err)
	for i, e := range m.Entries() {
		if e.Command {
			f.Apply(&raft.Log{Index: uint64(i + 1), Data: e.Data, AppendedAt: time.Now()})
		}
		for _, table := range f.Store().Tables() {
			rows, err := f.Store().Read().Get(table, "id")
			must(err)
			used["table "+table] = used["table "+table] || rows.Next() != nil
		}
	}
	return used
}

// must panics on an error, which ends the child process.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
