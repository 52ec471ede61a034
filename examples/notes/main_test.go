package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

// systems describes two nodes that run this program, and clients that write and read notes.
func systems() harness.Systems {
	notes := func(args ...string) harness.System {
		return harness.System{
			Nodes:    []string{"a", "b"},
			Main:     func(string) sim.Main { return sim.Main{Func: main, Args: args, Dir: "/notes"} },
			Generate: generate,
			Do:       do,
		}
	}
	return harness.Systems{"notes": notes(), "synced": notes("-sync")}
}

// generate returns a read or a write. The key is the node's name, because each node stores a separate note.
func generate(c *harness.Client) linearizability.Op {
	if c.Rand().IntN(2) == 0 {
		return linearizability.Op{Kind: linearizability.Get, Key: c.At}
	}
	return linearizability.Op{Kind: linearizability.Put, Key: c.At, Value: fmt.Sprintf("%s-%d", c.Name, c.Operations)}
}

func do(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	method := http.MethodGet
	if o.Kind == linearizability.Put {
		method = http.MethodPut
	}
	r, err := http.NewRequestWithContext(ctx, method, "http://"+c.At+":8080/note", strings.NewReader(o.Value))
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }() // the response is only read
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	switch resp.StatusCode {
	case http.StatusOK:
		o.Found, o.Seen = o.Kind == linearizability.Get, string(b)
	case http.StatusNotFound:
	default:
		return fmt.Errorf("%s: %s", resp.Status, b)
	}
	return nil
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

func TestSyncedNotesAreNeverLost(t *testing.T) {
	if f, err := systems().Find(t.Context(), "synced", harness.Search{Last: 30, Logf: t.Logf}); f != nil || err != nil {
		t.Errorf("Find(synced) = %v, %v; want no finding", f, err)
	}
}

func TestRegression(t *testing.T) {
	c, err := harness.Load("testdata/power.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for system, wantProblem := range map[string]bool{"notes": true, "synced": false} {
		c.System = system
		r, err := systems().Run(t.Context(), c)
		if err != nil {
			t.Fatal(err)
		}
		if failed := r.Problem != ""; failed != wantProblem {
			t.Errorf("Run(%s): problem %q, want a problem: %t", system, r.Problem, wantProblem)
		}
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
