//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tribune/sim/progress"
)

// TestMain makes the test program a server, too: with an address as argument.
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "fail" {
		fmt.Fprintln(os.Stderr, "no disk")
		os.Exit(3)
	}
	if len(os.Args) == 3 && os.Args[1] == "serve" {
		err := http.ListenAndServe(os.Args[2], http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
		}))
		panic(err)
	}
	os.Exit(m.Run())
}

// echo is a system with this program as its servers.
type echo struct{ called, verb string }

func (e echo) name() string                            { return e.called }
func (e echo) version(context.Context) (string, error) { return "1", nil }

func (e echo) command(cluster []server, i int) []string {
	return []string{os.Args[0], e.verb, cluster[i].at(0)}
}

func (e echo) connect(to server) (client, error) {
	h := &httpClient{base: "http://" + to.at(0), transport: &http.Transport{}}
	send := func(ctx context.Context, _ int) error {
		_, err := h.do(ctx, http.MethodPut, "/", nil)
		return err
	}
	return client{
		requests: map[operation]request{kvWrite: send, registration: send},
		close: func() error {
			h.transport.CloseIdleConnections()
			return nil
		},
	}, nil
}

func TestStudyMeasuresAndWritesThePage(t *testing.T) {
	s := study{
		options: options{rounds: 1, lasts: 20 * time.Millisecond}, dir: t.TempDir(), results: results{},
		systems: []system{echo{base, "serve"}, echo{"Other", "serve"}}, versions: []string{"1", "2"},
		missing: []string{"Third was not measured."},
	}
	if err := s.run(t.Context(), progress.New(io.Discard)); err != nil {
		t.Fatal(err)
	}
	for _, servers := range sizes() {
		r, ok := s.results.ratio(key{base, servers, kvWrite, rate}, "Other")
		if !ok || !(r.low > 0 && r.low <= r.median && r.median <= r.high) {
			t.Errorf("%d servers: ratio %v, %v", servers, r, ok)
		}
		if m := s.results.median(key{base, servers, "", memory}); !(m > 1<<20) {
			t.Errorf("%d servers: %v bytes of memory", servers, m)
		}
	}
	dir := t.TempDir()
	if err := s.report("test").Write(dir); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(dir, "index.html"))
	if err != nil || !strings.Contains(string(page), "Third was not measured.") ||
		!strings.Contains(string(page), "<svg") {
		t.Errorf("the page lacks a part, %v", err)
	}
	if left, err := os.ReadDir(s.dir); err != nil || len(left) > 0 {
		t.Errorf("data are left: %v, %v", left, err)
	}
}

func TestServerThatEndsIsNamed(t *testing.T) {
	s := study{options: options{rounds: 1, lasts: time.Millisecond}, dir: t.TempDir(), results: results{}}
	err := s.measure(t.Context(), echo{"Broken", "fail"}, 1)
	if err == nil || !strings.Contains(err.Error(), "Broken, server-0") || !strings.Contains(err.Error(), "no disk") {
		t.Errorf("measure() = %v, want an error that names the server and quotes its output", err)
	}
}

func TestInterruptStopsTheServers(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	c, err := start(ctx, echo{"Other", "serve"}, 2, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	interrupt()
	c.close()
	for _, p := range c.running {
		if p.ProcessState == nil {
			t.Errorf("process %d still runs", p.Process.Pid)
		}
	}
}

// TestTribuneTakesAllRequests sends each request to real servers.
func TestTribuneTakesAllRequests(t *testing.T) {
	program := filepath.Join(t.TempDir(), "tribune")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-w", "-o", program,
		"tribune/cmd/tribune").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	c, err := start(t.Context(), consul{called: base, program: program}, 1, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	l, err := c.connect()
	if err != nil {
		t.Fatal(err)
	}
	defer l.close()
	// The data for the requests with number 1: a key and the instances of a service.
	for n := range instances {
		for op, n := range map[operation]int{kvWrite: n, registration: instances + n} {
			if err := l.retry(c.ctx, l.clients[0], op, n); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, op := range operations() {
		if err := l.retry(c.ctx, l.clients[0], op, 1); err != nil {
			t.Error(err)
		}
	}
}

func TestRatio(t *testing.T) {
	of := func(m metric) key { return key{base, 1, kvWrite, m} }
	other := func(m metric) key { return key{"Other", 1, kvWrite, m} }
	r := results{
		of(rate): {10, 20, 30}, other(rate): {5, 20, 10}, // 2, 1, 3
		of(median): {1, 1, 1}, other(median): {2, 4, 3},
		of(tail): {1, 2}, other(tail): {1}, // a round is missing
	}
	for m, want := range map[metric]ratio{rate: {2, 1, 3}, median: {3, 2, 4}} {
		if got, ok := r.ratio(of(m), "Other"); !ok || got != want {
			t.Errorf("%s: %v, %v, want %v", m, got, ok, want)
		}
	}
	if got, ok := r.ratio(of(tail), "Other"); ok {
		t.Errorf("different numbers of rounds: %v", got)
	}
}

// TestIntervalOfTheMedian has the number of values left out at each end, and the probabilities, from
// tables of the sign test.
func TestIntervalOfTheMedian(t *testing.T) {
	for _, c := range []struct {
		rounds, skipped int
		covers          float64
	}{{1, 0, 0}, {5, 0, .9375}, {6, 0, .96875}, {8, 0, .9922}, {9, 1, .9609}, {12, 2, .9614}, {20, 5, .9586}} {
		if got, p := skipped(c.rounds), covers(c.rounds); got != c.skipped || math.Abs(p-c.covers) > 1e-4 {
			t.Errorf("%d rounds: %d left out, covers with %v; want %+v", c.rounds, got, p, c)
		}
	}
}
