package harness_test

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"time"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// The examples that start runs have no Output, so go test compiles them but does not run them: a run needs the
// TestMain of its own systems. The directory examples has complete tests.

// serveNotes is the program under test, an ordinary func main. It keeps each note in a file, but never syncs that file.
func serveNotes() {
	http.HandleFunc("GET /{name}", func(w http.ResponseWriter, r *http.Request) {
		http.ServeFile(w, r, r.PathValue("name"))
	})
	http.HandleFunc("PUT /{name}", func(w http.ResponseWriter, r *http.Request) {
		note, err := io.ReadAll(r.Body)
		if err == nil {
			err = os.WriteFile(r.PathValue("name"), note, 0o600)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}

// This example searches for a failure of a small HTTP service. The test binary must hand control to the same systems:
//
//	func TestMain(m *testing.M) { systems.Main(m) }
//
// In a test, [harness.Systems.Test] does the search and fails if it finds a case.
func Example() {
	systems := harness.Systems{"notes": {
		Nodes: []string{"a"},
		Main: func(node string) sim.Main {
			return sim.Main{Func: serveNotes, Dir: "/notes"} // any func main
		},
		Workload: harness.HTTP{Port: 8080}, // GET /KEY and PUT /KEY
	}}

	finding, err := systems.Find(context.Background(), "notes", harness.Search{Last: 50, Folder: "testdata"})
	if err != nil {
		log.Fatal(err)
	}
	if finding == nil {
		fmt.Println("all cases pass")
		return
	}
	fmt.Println(finding.Smallest.Problem)
	fmt.Println("the smallest case that fails is in", finding.Name)
}

// This example runs one case, in which the node loses power after 5 s of virtual time. To repeat a case that a search
// has saved, read it with [harness.Load].
func ExampleSystems_Run() {
	systems := harness.Systems{"notes": {
		Nodes:    []string{"a"},
		Main:     func(node string) sim.Main { return sim.Main{Func: serveNotes, Dir: "/notes"} },
		Workload: harness.HTTP{Port: 8080},
	}}
	powerFailure := nemesis.Fault{
		Kind:   "power",
		Target: "a",
		At:     nemesis.Duration{Duration: 5 * time.Second},
		For:    nemesis.Duration{Duration: time.Second},
	}

	c := harness.Case{System: "notes", Seed: 1, Faults: []nemesis.Fault{powerFailure}}
	result, err := systems.Run(context.Background(), c)
	if err != nil {
		log.Fatal(err) // the run has no verdict
	}
	if result.Problem != "" {
		fmt.Println("the case fails:", result.Problem)
	}
}

// This example checks a history in which a node forgets a write that it has accepted. In a System, set the field
// Anomalies to LostWrites.
func ExampleLostWrites() {
	history := []linearizability.Op{
		{
			ID: 0, Kind: "put", Key: "note", Value: "hello", ServedBy: "a",
			Call: 1 * time.Second, Return: 2 * time.Second, Outcome: linearizability.OK, Done: true,
		},
		{
			ID: 1, Kind: "get", Key: "note", ServedBy: "a",
			Call: 3 * time.Second, Return: 4 * time.Second, Outcome: linearizability.OK, Found: true, Seen: "hello",
		},
		{
			ID: 2, Kind: "get", Key: "note", ServedBy: "a",
			Call: 5 * time.Second, Return: 6 * time.Second, Outcome: linearizability.OK, Found: false,
		},
	}
	for _, anomaly := range harness.LostWrites(history) {
		fmt.Println(anomaly.Kind, anomaly.Ops)
	}
	// Output: lost write [2 0]
}
