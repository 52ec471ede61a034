package harness_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"tribune/harness"
	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

func fetch(ctx context.Context, url string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

// serveAge responds with whether the process has run for 3 s, with the time, and with the response of next, if there is one.
func serveAge(address, next string) {
	start := time.Now()
	log.Fatal(http.ListenAndServe(address, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		age := "new"
		if time.Since(start) > 3*time.Second {
			age = "old"
		}
		fmt.Fprintf(w, "%s %s", age, time.Now().Format("15:04"))
		if next != "" {
			text, err := fetch(r.Context(), next)
			fmt.Fprintf(w, ", %s %v", text, err)
		}
	})))
}

// dependOnSidecar passes requests to the sidecar. After one error it never tries again.
func dependOnSidecar() {
	var broken atomic.Bool
	log.Fatal(http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := fetch(r.Context(), "http://localhost:81"); err != nil || broken.Load() {
			broken.Store(true)
			panic(http.ErrAbortHandler)
		}
	})))
}

// sidecarSystems returns systems of the node a, on port 80, and its sidecar a/side, on port 81.
func sidecarSystems() harness.Systems {
	pair := func(node, sidecar func()) harness.System {
		return harness.System{
			Nodes:    []string{"a"},
			Main:     func(string) sim.Main { return sim.Main{Func: node} },
			Sidecars: []harness.Sidecar{{Name: "side", Main: func(string) sim.Main { return sim.Main{Func: sidecar} }}},
			Generate: func(*harness.Client) linearizability.Op { return linearizability.Op{Kind: "age"} },
			Do: func(ctx context.Context, _ *harness.Client, o *linearizability.Op) (err error) {
				o.Seen, err = fetch(ctx, "http://a")
				return err
			},
			Check:   func([]linearizability.Op) string { return "" },
			Clients: 1, Duration: 4 * time.Second, Settle: 500 * time.Millisecond,
		}
	}
	front := func() { serveAge(":80", "http://localhost:81") }
	back := func() { serveAge(":81", "") }

	late := pair(front, back)
	late.Order = map[string]harness.Wait{"a/side": {Delay: 2 * time.Second}, "a": {For: "a/side:81", Path: "/"}}

	failing := pair(front, func() { log.Fatal("no licence") })
	failing.Settle = 5 * time.Second

	deaf := pair(func() {
		if os.Mkdir("/started", 0o700) != nil {
			time.Sleep(time.Hour)
		}
		front()
	}, back)

	fragile := pair(dependOnSidecar, back)
	fragile.Order = map[string]harness.Wait{"a": {For: "a/side:81"}}
	fragile.Faults.Kinds = []string{"kill", "clock-jump"}
	fragile.Faults.Triggers = []nemesis.Trigger{}

	return harness.Systems{
		"sidecar": pair(front, back), "sidecar-late": late, "sidecar-fails": failing, "sidecar-beside-deaf-node": deaf,
		"sidecar-fragile": fragile,
	}
}

func TestFaultsOfSidecars(t *testing.T) {
	const both, sidecar = "new 00:00, new 00:00 <nil>", "old 00:00, new 00:00 <nil>"
	for _, c := range []struct{ kind, target, want string }{
		{"kill", "a", "new 00:00, old 00:00 <nil>"},
		{"kill", "a/side", sidecar},
		{"restart", "a/side", sidecar},
		{"wipe", "a/side", sidecar},
		{"power", "a", both},
		{"power", "a/side", both},
		{"rename", "a", both},
		{"clock-jump", "a", "old 01:00, old 01:00 <nil>"},
		{"clock-jump", "a/side", "old 01:00, old 01:00 <nil>"},
	} {
		f := nemesis.Fault{Kind: c.kind, Target: c.target, At: nemesis.Duration{Duration: 3500 * time.Millisecond}}
		if c.kind == "clock-jump" {
			f.By.Duration = time.Hour
		}
		r, err := systems().Run(t.Context(), harness.Case{System: "sidecar", Seed: 1, Faults: []nemesis.Fault{f}})
		if err != nil || r.Problem != "" {
			t.Fatalf("%s of %s: problem = %q, %v; want none", c.kind, c.target, r.Problem, err)
		}
		if got := r.History[len(r.History)-1].Seen; got != c.want {
			t.Errorf("%s of %s: the last response is %q, want %q", c.kind, c.target, got, c.want)
		}
	}
}

func TestKillsIncludeSidecars(t *testing.T) {
	power := nemesis.Fault{Kind: "power", Target: "a", At: nemesis.Duration{Duration: time.Second}}
	r, err := systems().Run(t.Context(), harness.Case{System: "sidecar", Seed: 1, Faults: []nemesis.Fault{power}})
	if err != nil || len(r.Kills) != 2 || r.Kills[0].Node != "a/side" || r.Kills[1].Node != "a" {
		t.Errorf("Run(a power failure): Kills = %+v, %v; want those of a/side and a", r.Kills, err)
	}
}

func TestNodeWaitsForItsSidecar(t *testing.T) {
	r, err := systems().Run(t.Context(), harness.Case{System: "sidecar-late", Seed: 1})
	if err != nil || r.Problem != "" {
		t.Fatalf("Run(sidecar-late): problem = %q, %v; want none", r.Problem, err)
	}
	if first := r.History[0]; first.Call < 2*time.Second || !strings.HasSuffix(first.Seen, "<nil>") {
		t.Errorf("Run(sidecar-late): the first operation is %+v, want a response of the sidecar after 2 s", first)
	}
}

func TestEachProcessOfAMachineMustRecover(t *testing.T) {
	kill := nemesis.Fault{Kind: "kill", Target: "a", At: nemesis.Duration{Duration: time.Second}}
	for system, want := range map[string]string{
		"sidecar-fails":            harness.KindNoRecovery + ": a/side failed",
		"sidecar-beside-deaf-node": harness.KindNoRecovery + ": a has no listening socket",
	} {
		r, err := systems().Run(t.Context(), harness.Case{System: system, Seed: 1, Faults: []nemesis.Fault{kill}})
		if got := fmt.Sprint(r.Exercised.Gaps); err != nil || !strings.Contains(got, want) {
			t.Errorf("Run(%s): gaps = %s, %v; want %q among them", system, got, err, want)
		}
	}
}

func TestLongSearchShrinksToAFaultOfASidecar(t *testing.T) {
	testenv.Long(t)
	f, err := systems().Find(t.Context(), "sidecar-fragile", harness.Search{Bounds: harness.Bounds{SidecarFaults: [2]int{1, 2}}})
	if err != nil || f == nil {
		t.Fatalf("Find(sidecar-fragile) = %v, %v; want a finding", f, err)
	}
	if faults := f.Smallest.Case.Faults; len(faults) != 1 || faults[0].Target != "a/side" && faults[0].Of != "a/side" {
		t.Errorf("Find(sidecar-fragile) = %v, want one fault of a/side", f)
	}
	var page bytes.Buffer
	r, err := systems().Replay(t.Context(), f.Smallest.Case, harness.ReplayOptions{Page: &page})
	if err != nil || r.Fingerprint != f.Smallest.Fingerprint || page.Len() == 0 {
		t.Errorf("Replay() = fingerprint %s and a page of %d bytes, %v; want %s and a page",
			r.Fingerprint, page.Len(), err, f.Smallest.Fingerprint)
	}
}
