package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"tribune/harness"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

// systems describes two nodes that run this program, and clients that write and read notes.
func systems() harness.Systems {
	notes := func(args ...string) harness.System {
		return harness.System{
			Nodes:       []string{"a", "b"},
			Main:        func(string) sim.Main { return sim.Main{Func: main, Args: args, Dir: "/notes"} },
			Workload:    harness.HTTP{Port: 8080},
			Keys:        []string{"note"},
			Consistency: harness.Independent,
		}
	}
	return harness.Systems{"notes": notes(), "synced": notes("-sync"), "synced-elsewhere": notes("-sync", "-folder", "/")}
}

func TestPowerFailureLosesNotes(t *testing.T) {
	f, err := systems().Find(t.Context(), "notes", harness.Search{Logf: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	if f == nil {
		t.Fatal("Find(notes) = nil, want a case that loses a note")
	}
	t.Log(f)
	if n := len(f.Smallest.Case.Faults); n != 1 {
		t.Errorf("the smallest case has %d faults, want one", n)
	}
}

// Before its search, Test runs the cases of the system in testdata/harness.
func TestSyncedNotesAreNeverLost(t *testing.T) {
	for _, name := range []string{"synced", "synced-elsewhere"} {
		t.Run(name, func(t *testing.T) { systems().Test(t, name, harness.Search{Last: 5}) })
	}
}

// This is a default search. bench/README.md has its cost.
func TestLongSyncedNotesAreNeverLost(t *testing.T) {
	if os.Getenv("TRIBUNE_LONG") == "" {
		t.Skip("long test; set TRIBUNE_LONG=1")
	}
	systems().Test(t, "synced", harness.Search{})
}

func TestTutorialCaseLosesNotes(t *testing.T) {
	c, err := harness.Load("testdata/power.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if r, err := systems().Run(t.Context(), c); err != nil || r.Problem == "" {
		t.Errorf("Run(testdata/power.yaml): problem %q, error %v; want a problem", r.Problem, err)
	}
}

func TestNamesStayInTheDir(t *testing.T) {
	mux := http.NewServeMux()
	mux.Handle("/{name}", validateName(func(http.ResponseWriter, *http.Request) {}))
	for path, want := range map[string]int{
		"/note": http.StatusOK, "/..%2Fx": http.StatusBadRequest, "/a%2F..%2F..%2Fx": http.StatusBadRequest,
	} {
		w := httptest.NewRecorder()
		mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		if w.Code != want {
			t.Errorf("GET %s: status = %d, want %d", path, w.Code, want)
		}
	}
}
