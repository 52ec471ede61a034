//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"tribune/internal/progress"
	"tribune/internal/testenv"
)

// TestMain runs the test binary as a fake server if its arguments are "serve", "sync" or "fail" and an address.
func TestMain(m *testing.M) {
	exitIfProbe()
	if len(os.Args) == 3 && os.Args[1] == "sync" {
		panic(http.ListenAndServe(os.Args[2], http.HandlerFunc(syncOnNewThread)))
	}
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

// fakeSystem is a system whose servers are this test binary.
type fakeSystem struct{ label, mode string }

func (f fakeSystem) name() string { return f.label }

func (f fakeSystem) command(cluster []server, i int) []string {
	return []string{os.Args[0], f.mode, cluster[i].addr(0)}
}

func (f fakeSystem) connect(srv server) (client, error) {
	h := &httpClient{base: "http://" + srv.addr(0), transport: &http.Transport{}}
	send := func(ctx context.Context, _ int) error {
		_, err := h.do(ctx, http.MethodPut, "/", nil)
		return err
	}
	return client{
		requests: map[operation]request{kvWrite: send, registration: send, leadership: send},
		close: func() error {
			h.transport.CloseIdleConnections()
			return nil
		},
	}, nil
}

func TestLongStudyWritesReport(t *testing.T) {
	testenv.Long(t)
	s := study{
		options: options{rounds: 1, duration: 20 * time.Millisecond, part: partAll}, dir: t.TempDir(), results: results{},
		systems: []system{fakeSystem{base, "serve"}, fakeSystem{"Other", "serve"}}, versions: []string{"1", "2"},
		missing: []string{"Third was not measured."},
	}
	if err := s.run(t.Context(), progress.New(io.Discard)); err != nil {
		t.Fatal(err)
	}
	for _, servers := range clusterSizes() {
		r, ok := s.results.ratio(key{base, servers, kvWrite, throughput}, "Other")
		if !ok || !(r.low > 0 && r.low <= r.median && r.median <= r.high) {
			t.Errorf("servers=%d: ratio() = %v, %v; want 0 < low <= median <= high", servers, r, ok)
		}
		if m := s.results.median(key{base, servers, "", memory}); !(m > 1<<20) {
			t.Errorf("servers=%d: memory = %v bytes, want more than 1 MiB", servers, m)
		}
	}
	if values := s.results[key{"Other", pathServers, paths()[0].name, throughput}]; len(values) != turnsPerRound {
		t.Errorf("throughput of %q = %v, want %d values", paths()[0].name, values, turnsPerRound)
	}
	dir := t.TempDir()
	if err := s.report("test").Write(dir); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(dir, "index.html"))
	if err != nil || !strings.Contains(string(page), "Third was not measured.") ||
		!strings.Contains(string(page), "<svg") {
		t.Errorf("after Write(): index.html = %.200q, %v; want %q and an <svg> in it", page, err, s.missing[0])
	}
	if entries, err := os.ReadDir(s.dir); err != nil || len(entries) > 0 {
		t.Errorf("ReadDir after the study = %v, %v; want no entries", entries, err)
	}
}

func TestLongErrorNamesExitedServer(t *testing.T) {
	testenv.Long(t)
	s := study{options: options{rounds: 1, duration: time.Millisecond}, dir: t.TempDir(), results: results{}}
	err := s.measure(t.Context(), fakeSystem{"Broken", "fail"}, 1)
	if err == nil || !strings.Contains(err.Error(), "Broken, server-0") || !strings.Contains(err.Error(), "no disk") {
		t.Errorf("measure() = %v, want an error that names the server and quotes its output", err)
	}
}

func TestLongInterruptStopsTheServers(t *testing.T) {
	testenv.Long(t)
	ctx, interrupt := context.WithCancel(t.Context())
	c, err := start(ctx, fakeSystem{"Other", "serve"}, 2, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	interrupt()
	c.wg.Wait()
	for _, p := range c.processes {
		if p.ProcessState == nil {
			t.Errorf("after the interrupt: process %d is still running, want it to have exited", p.Process.Pid)
		}
	}
}

// scriptSystem is a system whose servers are a shell script.
type scriptSystem struct {
	fakeSystem
	script string
}

func (s scriptSystem) command([]server, int) []string { return []string{"/bin/sh", "-c", s.script} }

func TestCloseWaitsForWhatAServerLeavesBehind(t *testing.T) {
	c, err := start(t.Context(), scriptSystem{script: "(sleep 0.2; echo last words) &"}, 1, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	<-c.ctx.Done() // the server has exited
	c.close()
	checkContains(t, "the server's log", readFile(t, "", c.servers[0].logFile()), "last words")
}

func TestLongLostServersGetNoWarning(t *testing.T) {
	testenv.Long(t)
	c, err := start(t.Context(), fakeSystem{"Other", "serve"}, 3, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	c.kill(0)
	if err := errors.Join(c.freeze(1), context.Cause(c.ctx)); err != nil {
		t.Fatalf("after kill(0) and freeze(1): %v, want a cluster that still runs", err)
	}
	c.close()
	for i, want := range []syscall.Signal{syscall.SIGKILL, syscall.SIGKILL, syscall.SIGTERM} {
		if got := c.processes[i].ProcessState.Sys().(syscall.WaitStatus).Signal(); got != want {
			t.Errorf("server %d ended with the signal %q, want %q", i, got, want)
		}
	}
}

// TestLongTribuneAcceptsAllRequests sends each request to a real server.
func TestLongTribuneAcceptsAllRequests(t *testing.T) {
	testenv.Long(t)
	program := filepath.Join(t.TempDir(), "tribune")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-w", "-o", program,
		"tribune/cmd/tribune").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	protection, err := newProtection(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	s := study{options: options{part: partAll}, dir: t.TempDir(), systems: []system{consul{label: base, program: program}},
		protection: protection, results: results{}}
	for _, protect := range []bool{false, true} {
		t.Run(fmt.Sprint("protect=", protect), func(t *testing.T) {
			sendAllRequests(t, s.variants(protect)[0])
		})
	}
	t.Run("client agent", func(t *testing.T) {
		s.rounds, s.duration = 1, 10*time.Millisecond
		paths := s.selectedPaths(protectedAgentSetup)
		if err := s.measurePaths(t.Context(), s.systemsWith(protectedAgentSetup), paths, nil, func() {}); err != nil {
			t.Fatal(err)
		}
		for _, p := range paths {
			if rate := s.results.median(key{base, pathServers, p.name, throughput}); !(rate > 0) {
				t.Errorf("%s: %v requests / s, want some", p.name, rate)
			}
		}
	})
	t.Run("site", func(t *testing.T) {
		s.rounds, s.duration = 1, 100*time.Millisecond
		size := siteSize{agents: 1, services: 10, watchers: 20, changeRate: 50, stale: true, routers: 1}
		if err := s.measureSite(t.Context(), s.variants(true)[0].(consul), routerLoad, size); err != nil {
			t.Fatal(err)
		}
		if p50 := s.results.median(key{base, pathServers, routerLoad, concurrentMedian}); !(p50 > 0 && p50 < deliveryTimeout.Seconds()) {
			t.Errorf("p50 to the last watcher = %v s, want the changes delivered", p50)
		}
	})
	// A follower waits for 0.9 s or 5 s after its last contact, which may precede the loss of the leader.
	const early, election = 2 * writePause, 4 * time.Second
	for op, least := range map[operation]time.Duration{rollingRestart: writePause, killedLeader: early, frozenLeader: election} {
		t.Run(string(op), func(t *testing.T) {
			s.duration = 10 * time.Millisecond
			if err := s.measureDisruption(t.Context(), s.variants(true)[0].(consul), op, 1); err != nil {
				t.Fatal(err)
			}
			if outage := s.results.median(key{base, pathServers, op, longestOutage}); !(outage >= least.Seconds()) {
				t.Errorf("longest outage = %v s, want at least %v", outage, least)
			}
		})
	}
	t.Run(string(sickLeader), func(t *testing.T) {
		needStrace(t)
		s.duration = 100 * time.Millisecond
		if err := s.measureSickLeader(t.Context(), s.systems[0], sickLeader); err != nil {
			t.Fatal(err)
		}
		// The sickness ends before the election timeout, so no write succeeds while it lasts.
		least := s.sickTime() / 2
		if outage := s.results.median(key{base, pathServers, sickLeader, longestOutage}); !(outage >= least.Seconds()) {
			t.Errorf("longest outage = %v s, want at least %v", outage, least)
		}
	})
	t.Run("recovery", func(t *testing.T) {
		if err := s.measureRecovery(t.Context(), s.systems[0], 100); err != nil {
			t.Fatal(err)
		}
		for _, op := range s.selectedRecoveries() {
			if m := s.results.median(key{base, 1, op, peakMemory}); !(m > 1<<20) {
				t.Errorf("%s: peak memory = %v bytes, want more than 1 MiB", op, m)
			}
		}
	})
}

func sendAllRequests(t *testing.T, s system) {
	c, err := start(t.Context(), s, 1, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	l, err := c.connect()
	if err != nil {
		t.Fatal(err)
	}
	defer l.close()
	if err := l.retry(c.ctx, l.clients[0], preparation, 0); err != nil {
		t.Fatal(err)
	}
	// Write the data that request number 1 needs: a key and the instances of a service.
	for n := range instances {
		for op, n := range map[operation]int{kvWrite: n, registration: instances + n} {
			if err := l.retry(c.ctx, l.clients[0], op, n); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, op := range operations() {
		if err := l.retry(c.ctx, l.clients[0], op, 1); err != nil {
			t.Errorf("retry(%s) = %v, want nil", op, err)
		}
	}
}

func TestRetryEndsAtPermanentError(t *testing.T) {
	var requests atomic.Int32
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 1 {
			w.WriteHeader(http.StatusInternalServerError)
		}
		_, _ = io.WriteString(w, `{"Stats": {"Raft": {"last_snapshot_index": "65", "last_log_index": "70"}}}`)
	}))
	defer srv.Close()
	h := &httpClient{base: srv.URL, transport: &http.Transport{}}
	c := client{requests: map[operation]request{compaction: h.checkCompacted}}
	if err := new(load).retry(t.Context(), c, compaction, 100); !errors.Is(err, errPermanent) || requests.Load() != 2 {
		t.Errorf("retry() = %v after %d requests, want a permanent error after 2", err, requests.Load())
	}
}

func TestChangeLastsUntilItsLastWatcher(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := newChangeLog(2)
		log.add(0, time.Now(), 2)
		log.add(1, time.Now(), 2)
		for _, service := range []int{0, 1, 0} {
			time.Sleep(time.Second)
			log.see(service, 0)
		}
		if got := log.await(t.Context(), time.Minute); got.failed != 1 || !slices.Equal(got.latencies, []float64{3, 63}) {
			t.Errorf("await() = %+v, want a change after 3 s, and one that has failed after 63 s", got)
		}
	})
}

func TestRouterSeesTheChangesOfAllServices(t *testing.T) {
	log := newChangeLog(3)
	log.add(2, time.Now(), 1) // overwritten before the router asks
	body := fmt.Sprintf(`[{"Output":%q},{"Output":"OK"},{"Output":%q}]`, log.add(0, time.Now(), 1), log.add(2, time.Now(), 1))
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) }))
	defer srv.Close()
	w := watcher{client: &httpClient{base: srv.URL, transport: &http.Transport{}}, path: "/?", changes: log}
	if err := w.next(t.Context()); err != nil || !log.delivered() {
		t.Errorf("next() = %v for %s, and saw %v; want all three changes seen", err, body, w.seen)
	}
}

func TestLongestGapIncludesAnOutageAtTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		finished := make(chan struct{})
		time.AfterFunc(3*time.Second, func() { close(finished) })
		durations := []time.Duration{0, time.Second, 0, 5 * time.Second}
		got, err := longestGap(finished, func() error {
			time.Sleep(durations[0])
			durations = durations[1:]
			return nil
		})
		if want := 5*time.Second + writePause; err != nil || got != want {
			t.Errorf("longestGap() = %v, %v; want %v", got, err, want)
		}
	})
}

func TestOverviewShowsEachRoundOfEachDisruption(t *testing.T) {
	ours := fakeSystem{label: base}
	s := study{options: options{part: partSite, only: "leader"}, systems: []system{ours}, results: results{}}
	s.results.add(ours, pathServers, killedLeader, map[metric]float64{longestOutage: 5})
	s.results.add(ours, pathServers, killedLeader, map[metric]float64{longestOutage: 6})
	s.results.add(ours, pathServers, frozenLeader, map[metric]float64{failures: 7})
	var out strings.Builder
	for _, table := range s.overview() {
		writeMarkdown(&out, table)
	}
	const want = "| killed leader, each round | Tribune |\n|---|---|\n| longest outage of writes, s | 5.0, 6.0 |\n\n" +
		"| frozen leader, each round | Tribune |\n|---|---|\n| failed writes | 7 |\n\n"
	if out.String() != want {
		t.Errorf("overview() = %q, want %q", &out, want)
	}
}

func TestScheduleKeepsItsRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		var got []int64
		err := schedule{start, time.Second, 10}.run(t.Context(), 1, 4, func(_ int, due time.Time) error {
			got = append(got, due.Sub(start).Milliseconds())
			time.Sleep(time.Second)
			return nil
		})
		if want := []int64{100, 500, 900}; err != nil || !slices.Equal(got, want) {
			t.Errorf("the requests of a slow client were due at %v ms, %v; want %v", got, err, want)
		}
	})
}

func TestRatio(t *testing.T) {
	ours := func(m metric) key { return key{base, 1, kvWrite, m} }
	other := func(m metric) key { return key{"Other", 1, kvWrite, m} }
	r := results{
		ours(throughput): {10, 20, 30}, other(throughput): {5, 20, 10}, // ratios: 2, 1, 3
		ours(median): {1, 1, 1}, other(median): {2, 4, 3},
		ours(p99): {1, 2}, other(p99): {1}, // a round is missing
	}
	for m, want := range map[metric]ratio{throughput: {2, 1, 3}, median: {3, 2, 4}} {
		if got, ok := r.ratio(ours(m), "Other"); !ok || got != want {
			t.Errorf("ratio(%s) = %v, %v; want %v", m, got, ok, want)
		}
	}
	if got, ok := r.ratio(ours(p99), "Other"); ok {
		t.Errorf("ratio() with different numbers of rounds = %v, want none", got)
	}
}

// TestMedianInterval compares the trim counts and coverage probabilities with tables of the sign test.
func TestMedianInterval(t *testing.T) {
	for _, c := range []struct {
		rounds, trimCount int
		coverage          float64
	}{{1, 0, 0}, {5, 0, .9375}, {6, 0, .96875}, {8, 0, .9922}, {9, 1, .9609}, {12, 2, .9614}, {20, 5, .9586}} {
		if got, p := trimCount(c.rounds), coverage(c.rounds); got != c.trimCount || math.Abs(p-c.coverage) > 1e-4 {
			t.Errorf("rounds=%d: trimCount = %d, coverage = %v; want %+v", c.rounds, got, p, c)
		}
	}
}

func TestFailedRequestsNameTheirLoad(t *testing.T) {
	s := study{results: results{{"a", 3, "write", failures}: {1, 2}, {"a", 3, "read", failures}: {0}}}
	for system, want := range map[string]string{"a": "3 (write; cluster of 3)", "b": "none"} {
		if got := s.failedRequests(system); got != want {
			t.Errorf("failedRequests(%q) = %q, want %q", system, got, want)
		}
	}
}

func TestFailuresAreGroupedByCause(t *testing.T) {
	var log failureLog
	for _, text := range []string{"udp 127.0.0.1:4001: timeout", "udp 127.0.0.2:977: timeout", "No cluster leader"} {
		log.add("query", errors.New(text))
	}
	var out strings.Builder
	log.print(&out, "A")
	const want = "A: 1 failed, such as query: No cluster leader\nA: 2 failed, such as query: udp 127.0.0.2:977: timeout\n"
	if out.String() != want || log.total() != 3 {
		t.Errorf("print(), total() = %q, %d; want %q, 3", &out, log.total(), want)
	}
}
