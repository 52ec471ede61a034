package server_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"tribune/harness/lab"
	"tribune/impl/api"
	"tribune/impl/server"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

// dataDir is the data directory of each server, on its own machine.
const dataDir = "/data"

// world is a group of servers in a lab.
type world struct {
	*testing.T
	lab             *lab.Lab
	machines        map[int]*lab.Machine
	bootstrapExpect int
	mu              sync.Mutex // guards machines and servers; the test's own goroutine may read servers without it
	servers         map[int]*server.Server
}

// server returns a running server. The calling goroutine continues on that server's machine.
func (w *world) server(i int) *server.Server {
	w.machine(i).Enter()
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.servers[i]
}

func (w *world) machine(i int) *lab.Machine {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.machines[i] == nil {
		w.machines[i] = w.lab.Machine(fmt.Sprintf("s%d", i), addr(i).String())
	}
	return w.machines[i]
}

func (w *world) setServer(i int, s *server.Server) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s == nil {
		delete(w.servers, i)
	} else {
		w.servers[i] = s
	}
}

// inWorld runs a test in a lab and closes the remaining servers.
func inWorld(t *testing.T, bootstrapExpect int, f func(w *world)) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		w := &world{T: t, lab: l, machines: map[int]*lab.Machine{}, bootstrapExpect: bootstrapExpect,
			servers: map[int]*server.Server{}}
		f(w)
		for i := range 10 {
			if w.servers[i] != nil {
				w.close(i)
			}
		}
		time.Sleep(time.Minute) // memberlist and raft do not wait for all their goroutines
	})
}

func addr(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}) }

func id(i int) string { return fmt.Sprintf("00000000-0000-0000-0000-%012d", i) }

// config returns the default configuration of a server. The test continues on that server's machine.
func (w *world) config(i int) server.Config {
	w.machine(i).Enter()
	rpc := netip.AddrPortFrom(addr(i), 8300)
	lan := netip.AddrPortFrom(addr(i), 8301)
	log := slog.New(slog.DiscardHandler)
	if os.Getenv("SERVER_TEST_LOG") != "" {
		log = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})).With("on", i)
	}
	_, err := os.Stat(dataDir)
	return server.Config{
		Logger: log, NodeName: fmt.Sprintf("s%d", i), NodeID: id(i), Datacenter: "dc1",
		Raft:    server.RaftConfig{NewID: errors.Is(err, fs.ErrNotExist)},
		DataDir: dataDir, Build: "1.2.3", Release: "0.7.0", BootstrapExpect: w.bootstrapExpect,
		RPC: server.Addresses{Bind: rpc.String(), Advertise: rpc},
		LAN: server.Addresses{Bind: lan.String(), Advertise: lan},
	}
}

func (w *world) start(i int, change ...func(*server.Config)) *server.Server {
	w.Helper()
	c := w.config(i)
	for _, f := range change {
		f(&c)
	}
	s, err := server.New(w.Context(), c)
	if err != nil {
		w.Fatal(err)
	}
	w.setServer(i, s)
	return s
}

func (w *world) close(i int) {
	w.Helper()
	if err := w.server(i).Close(); err != nil {
		w.Error(err)
	}
	w.setServer(i, nil)
}

// startCluster starts servers 1 to n, joins them and waits for a leader.
func (w *world) startCluster(n int) {
	w.Helper()
	for i := 1; i <= n; i++ {
		w.start(i)
	}
	for i := 2; i <= n; i++ {
		w.join(i, 1)
	}
	w.leader()
}

func (w *world) join(i, to int) {
	w.Helper()
	if _, err := w.server(i).Join(w.Context(), []string{addr(to).String()}); err != nil {
		w.Fatal(err)
	}
}

// waitFor waits, in virtual time, until a condition holds.
func (w *world) waitFor(limit time.Duration, what string, cond func() bool) {
	w.Helper()
	for start := time.Now(); !cond(); time.Sleep(50 * time.Millisecond) {
		if time.Since(start) > limit {
			w.Fatalf("timed out after %v waiting for %s", limit, what)
		}
	}
}

// leader waits until a server that is not in except serves a consistent read as the leader, and returns its
// number.
func (w *world) leader(except ...int) int {
	w.Helper()
	leader := 0
	w.waitFor(30*time.Second, "a leader", func() bool {
		for i := range 10 {
			if s := w.servers[i]; s != nil && !slices.Contains(except, i) && s.Raft().IsLeader() {
				if _, err := w.server(i).KVGet(w.Context(),
					api.KVRequest{Key: "x", QueryOptions: consistent()}); err == nil {
					leader = i
					return true
				}
			}
		}
		return false
	})
	return leader
}

// follower returns a running server that is not the leader.
func (w *world) follower() int {
	w.Helper()
	leader := w.leader()
	for i := range 10 {
		if w.servers[i] != nil && i != leader {
			return i
		}
	}
	w.Fatal("follower(): only the leader is running, want at least two servers")
	return 0
}

func consistent() api.QueryOptions { return api.QueryOptions{RequireConsistent: true} }

func stale() api.QueryOptions { return api.QueryOptions{AllowStale: true} }

func (w *world) put(ctx context.Context, i int, key, value string) (uint64, error) {
	resp, err := w.server(i).KVApply(ctx,
		api.KVApplyRequest{Op: api.KVSet, Entry: api.DirEntry{Key: key, Value: []byte(value)}})
	if err == nil && !resp.OK {
		w.Errorf("KVApply(set %s) on server %d: OK = false, want true", key, i)
	}
	return resp.Index, err
}

func (w *world) mustPut(i int, key, value string) uint64 {
	w.Helper()
	index, err := w.put(w.Context(), i, key, value)
	if err != nil {
		w.Fatalf("KVApply(set %s) on server %d = %v, want success", key, i, err)
	}
	return index
}

func (w *world) get(i int, key string, o api.QueryOptions) (string, api.QueryMeta, error) {
	resp, err := w.server(i).KVGet(w.Context(), api.KVRequest{Key: key, QueryOptions: o})
	if err != nil || len(resp.Entries) == 0 {
		return "", resp.QueryMeta, err
	}
	return string(resp.Entries[0].Value), resp.QueryMeta, nil
}

func (w *world) wantGet(i int, key string, o api.QueryOptions, want string) api.QueryMeta {
	w.Helper()
	got, meta, err := w.get(i, key, o)
	if err != nil || got != want {
		w.Errorf("KVGet(%s) on server %d = %q, %v; want %q", key, i, got, err, want)
	}
	return meta
}

// groupSize returns the number of servers in a server's raft group.
func (w *world) groupSize(i int) int {
	w.Helper()
	peers, err := w.server(i).RaftPeers(w.Context(), api.QueryOptions{})
	if err != nil {
		w.Fatal(err)
	}
	return len(peers)
}
