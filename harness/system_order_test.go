package harness_test

import (
	"io"
	"log"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"tribune/harness"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// serveValues keeps values in memory, like a stand-in for a database.
func serveValues(address string) {
	var values sync.Map
	log.Fatal(http.ListenAndServe(address, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err != nil {
			w.WriteHeader(http.StatusBadRequest)
		} else if r.Method == http.MethodPut {
			values.Store(r.URL.Path, body)
		} else if value, ok := values.Load(r.URL.Path); ok {
			_, _ = w.Write(value.([]byte)) // the client notices an error
		}
	})))
}

// tiers returns the program of a node: the store on db, and a proxy for it on the others.
func tiers(node string) sim.Main {
	if node == "db" {
		return sim.Main{Func: func() { serveValues(":7000") }}
	}
	return sim.Main{Func: func() {
		log.Fatal(http.ListenAndServe(":8080", httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "db:7000"})))
	}}
}

// awaitStop serves nothing, and exits with an error when it is asked to stop.
func awaitStop() {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	<-stop
	log.Fatal("stopped on request")
}

// readyAfter is the time that the node db of readyLate takes to become ready.
const readyAfter = 600 * time.Millisecond

// readyLate returns the program of a node: db listens at once but has its path /ready only later, and the others keep values.
func readyLate(node string) sim.Main {
	if node != "db" {
		return sim.Main{Func: func() { serveValues(":8080") }}
	}
	return sim.Main{Func: func() {
		time.AfterFunc(readyAfter, func() { http.HandleFunc("/ready", func(http.ResponseWriter, *http.Request) {}) })
		log.Fatal(http.ListenAndServe(":7000", nil))
	}}
}

// serviceSystems returns systems with the traits of ordinary services.
func serviceSystems() harness.Systems {
	service := func(main func(string) sim.Main, nodes ...string) harness.System {
		return harness.System{Nodes: nodes, Main: main, Workload: harness.HTTP{Port: 8080}, Duration: time.Second, Settle: time.Second}
	}
	all := harness.Systems{}
	twoTiers := service(tiers, "db", "a", "b")
	twoTiers.Serving = []string{"a", "b"}
	twoTiers.Consistency = harness.Eventual
	all["two-tiers"] = twoTiers
	all["idle"] = service(func(string) sim.Main { return sim.Main{Func: awaitStop} }, "a")
	for name, path := range map[string]string{"waits-until-ready": "/ready", "never-ready": "/never"} {
		s := service(readyLate, "db", "a")
		s.Serving = []string{"a"}
		s.Order = map[string]harness.Wait{"a": {For: "db:7000", Path: path}}
		all[name] = s
	}
	return all
}

func TestClientsAskOnlyServingNodes(t *testing.T) {
	r, err := systems().Run(t.Context(), harness.Case{System: "two-tiers", Seed: 1})
	if err != nil || r.Problem != "" {
		t.Fatalf("Run(two-tiers): problem = %q, %v; want none", r.Problem, err)
	}
	asked := map[string]int{}
	for _, o := range r.History {
		asked[o.ServedBy]++
	}
	if asked["db"] > 0 || asked["a"] == 0 || asked["b"] == 0 {
		t.Errorf("Run(two-tiers): operations by node = %v, want some on a and b, and none on db", asked)
	}
}

func TestRequestedStopsAreNotBlamed(t *testing.T) {
	restart := nemesis.Fault{Kind: "restart", Target: "a", At: nemesis.Duration{Duration: 500 * time.Millisecond}}
	r, err := systems().Run(t.Context(), harness.Case{System: "idle", Seed: 1, Faults: []nemesis.Fault{restart}})
	if err != nil || len(r.Ends) != 2 {
		t.Fatalf("Run(idle): Ends = %+v, %v; want those of the restart and of the final stop", r.Ends, err)
	}
	if !strings.HasPrefix(r.Problem, harness.KindNothingWorks) || strings.Contains(r.Problem, "stopped on request") {
		t.Errorf("Run(idle): problem = %q, want %q without these ends", r.Problem, harness.KindNothingWorks)
	}
}

func TestNodeWaitsForAPath(t *testing.T) {
	r, err := systems().Run(t.Context(), harness.Case{System: "waits-until-ready", Seed: 1})
	if err != nil || r.Problem != "" {
		t.Fatalf("Run(waits-until-ready): problem = %q, %v; want none", r.Problem, err)
	}
	if first := r.History[0].Call; first < readyAfter {
		t.Errorf("Run(waits-until-ready): the first operation is at %v, want it after %v", first, readyAfter)
	}
	const want = "a waits for http://db:7000/never, which fails with: status 404"
	if r, err = systems().Run(t.Context(), harness.Case{System: "never-ready", Seed: 1}); err != nil || !strings.Contains(r.Problem, want) {
		t.Errorf("Run(never-ready): problem = %q, %v; want %q in it", r.Problem, err, want)
	}
}
