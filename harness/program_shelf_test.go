package harness_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/harness"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// A shelf is an HTTP store with a file for each key. Its flaw is a bug, or a limit by design.
type shelf struct {
	flaw string

	mu     sync.Mutex
	writes int
}

// shelfFlaws maps each flaw to the kinds of faults of its system.
var shelfFlaws = map[string][]string{
	"none":                  {"kill", "power", "disk-error"},
	"removes first":         {"kill"},
	"writes in place":       {"kill"},
	"syncs nothing":         {"power"},
	"syncs no directory":    {"power"},
	"fails one start":       {"kill"},
	"fails each restart":    {"kill"},
	"starts slowly":         {},
	"panics once it starts": {},
	"restarts slowly":       {"kill"},
	"starts slowly once":    {"kill"},
	"panics at the start":   {},
	"waits for its clock":   {"clock-jump"},
	"ignores rename":        {"disk-error"},
	"reads once":            {},
	"labels in place":       {"kill"},
	"fills up":              {"pause"},
	"spins":                 {},
	"computes":              {},
	"repeats a sync":        {"power", "disk-error"},
	"stores cut bodies":     {"reset"},
	"trusts its files":      {"short-file"},
}

func shelfName(flaw string) string { return "shelf-" + strings.ReplaceAll(flaw, " ", "-") }

func shelfSystems() harness.Systems {
	all := harness.Systems{}
	for flaw, kinds := range shelfFlaws {
		all[shelfName(flaw)] = harness.System{
			Nodes:    []string{"a"},
			Main:     func(string) sim.Main { return sim.Main{Func: (&shelf{flaw: flaw}).main, Dir: "/shelf"} },
			Workload: harness.HTTP{Port: 80},
			Faults:   nemesis.Mix{Kinds: kinds},
		}
	}
	pair := all[shelfName("fails one start")]
	pair.Nodes, pair.Serving = []string{"a", "b"}, []string{"a"}
	all[shelfName("pair")] = pair
	fullPair := all[shelfName("fills up")]
	fullPair.Nodes, fullPair.Serving = pair.Nodes, pair.Serving
	fullPair.Settle = time.Second
	all[shelfName("full pair")] = fullPair
	fullPair.Allow.Down = []string{"a"}
	all[shelfName("full standby")] = fullPair
	fullPair.Allow.Down, fullPair.Settle = nil, time.Minute
	all[shelfName("full slow pair")] = fullPair
	spins := all[shelfName("spins")]
	spins.Settle = time.Millisecond
	all[shelfName("spins briefly")] = spins
	computes := all[shelfName("computes")]
	computes.Accept = []harness.Accepted{{Kind: harness.KindBusyLoop, Reason: "it builds an index"}}
	all[shelfName("computes")] = computes
	byDefault := all[shelfName("none")]
	byDefault.Faults.Kinds = nil
	all[shelfName("default faults")] = byDefault
	roomy, tiny := all[shelfName("fails one start")], all[shelfName("none")]
	roomy.Disk.Capacity, tiny.Disk.Capacity = 1<<30, 8<<10
	tiny.Allow = harness.Allow{Down: []string{"a"}, Failing: []string{"put"}}
	all[shelfName("roomy")], all[shelfName("tiny")] = roomy, tiny
	return all
}

func (s *shelf) main() {
	s.start()
	l, err := net.Listen("tcp", ":80")
	exitOn(err)
	if s.flaw == "reads once" {
		l = trustingListener{l}
	}
	exitOn(http.Serve(l, s))
}

// start has the flaws of a start. The file "running" shows that an earlier process has crashed.
func (s *shelf) start() {
	_, err := os.Stat("running")
	isRestart := err == nil
	switch {
	case s.flaw == "panics at the start":
		panic("no settings")
	case s.flaw == "starts slowly once" && isRestart:
		time.Sleep(24 * time.Hour)
	case s.flaw == "starts slowly" || s.flaw == "starts slowly once":
		time.Sleep(20 * time.Second)
	case s.flaw == "panics once it starts":
		time.Sleep(20 * time.Second)
		panic("no settings")
	case s.flaw == "restarts slowly" && isRestart:
		time.Sleep(3 * time.Minute)
	case s.flaw == "fails one start" && isRestart:
		exitOn(os.Remove("running"))
		log.Fatalf("process %d has left a lock", time.Now().UnixMilli())
	case s.flaw == "fails each restart" && isRestart:
		log.Fatal("the shelf is locked")
	case s.flaw == "labels in place":
		checkLabel()
	case s.flaw == "spins":
		events := make(chan int)
		time.AfterFunc(time.Second, func() { close(events) })
		go readEvents(events)
	case s.flaw == "computes":
		for range 31_000_000 {
			s.mu.Lock()
			s.writes = 0
			s.mu.Unlock()
		}
	}
	if err := errors.Join(os.WriteFile("running", nil, 0o600), syncFile(".")); err != nil {
		log.Fatal(err)
	}
}

// checkLabel writes a file in the first start, and relies on it in all others.
func checkLabel() {
	label, err := os.ReadFile("label")
	switch {
	case errors.Is(err, fs.ErrNotExist):
		exitOn(os.WriteFile("label", []byte("shelf"), 0o600))
	case string(label) != "shelf":
		log.Fatal("the label is damaged")
	}
}

// readEvents never waits again once its channel is closed.
func readEvents(events chan int) {
	for {
		<-events
	}
}

func (s *shelf) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.flaw == "waits for its clock" && time.Now().Year() < 2026 {
		http.Error(w, "the clock is behind", http.StatusServiceUnavailable)
		return
	}
	key := filepath.Base(r.URL.Path)
	value, err := io.ReadAll(r.Body)
	if s.flaw == "stores cut bodies" {
		err = nil
	}
	if err == nil && r.Method == http.MethodPut {
		err = s.write(key, value)
	} else if err == nil {
		value, err = os.ReadFile(key)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist) && r.Method == http.MethodGet:
		http.NotFound(w, r)
	case err != nil && (s.flaw == "none" || s.flaw == "repeats a sync"): // after a failed sync, the page cache may show what the disk lacks
		log.Fatal(err)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		_, _ = w.Write(value) // the client notices a missing response
	}
}

func (s *shelf) write(key string, value []byte) error {
	if s.flaw == "writes in place" || s.flaw == "syncs nothing" {
		return os.WriteFile(key, value, 0o600)
	}
	if err := errors.Join(os.WriteFile("new", value, 0o600), s.sync("new")); err != nil {
		return err
	}
	const capacity = 30
	if _, err := os.Stat("grown"); s.flaw == "fills up" && s.writes == capacity && err != nil {
		exitOn(os.WriteFile("grown", nil, 0o600))
		log.Fatal("the index is full")
	}
	if s.flaw == "removes first" {
		_ = os.Remove(key) // the key may be new
	}
	const seldom = 20
	if s.writes++; s.flaw == "ignores rename" && s.writes%seldom == 0 {
		_ = os.Rename("new", key)
		return nil
	}
	if err := os.Rename("new", key); err != nil {
		return err
	}
	if s.flaw == "syncs no directory" { // enough for ext4
		return syncFile(key)
	}
	return syncFile(".")
}

func (s *shelf) sync(name string) error {
	err := syncFile(name)
	if err != nil && s.flaw == "repeats a sync" {
		return syncFile(name)
	}
	return err
}

func syncFile(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// A trustingListener has connections that expect the method of a request from their first read.
type trustingListener struct{ net.Listener }

func (l trustingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return &trustingConn{Conn: conn}, err
}

type trustingConn struct {
	net.Conn
	isInRequest bool
}

func (c *trustingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 && !c.isInRequest {
		_ = b[:n:n][len("GET /")] // panics after a short read
		c.isInRequest = true
	}
	return n, err
}

func (c *trustingConn) Write(b []byte) (int, error) {
	c.isInRequest = false
	return c.Conn.Write(b)
}

// runShelf runs a case of a shelf, whose other keys are given in YAML.
func runShelf(t *testing.T, flaw, keys string) harness.Result {
	t.Helper()
	r, err := systems().Run(t.Context(), shelfCase(t, flaw, keys))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func shelfCase(t *testing.T, flaw, keys string) harness.Case {
	t.Helper()
	file := filepath.Join(t.TempDir(), "case.yaml")
	writeCase(t, file, shelfName(flaw), keys)
	c, err := harness.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func writeCase(t *testing.T, file, system, keys string) {
	t.Helper()
	content := fmt.Appendf(nil, "{system: %s, seed: 1, %s}\n", system, keys)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, content, 0o600)); err != nil {
		t.Fatal(err)
	}
}

// findInShelf searches a shelf, and returns the finding and the log.
func findInShelf(t *testing.T, flaw string, o harness.Search) (f *harness.Finding, log string) {
	t.Helper()
	var b strings.Builder
	o.Logf = func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	f, err := systems().Find(t.Context(), shelfName(flaw), o)
	if err != nil {
		t.Fatal(err)
	}
	return f, b.String()
}

// checkText fails the test if a text lacks one of the given parts, or has one that begins with "!".
func checkText(t *testing.T, what, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		part, isUnwanted := strings.CutPrefix(part, "!")
		if strings.Contains(text, part) == isUnwanted {
			t.Errorf("%s:\n%s\ncontains %q: %t, want %t", what, text, part, isUnwanted, !isUnwanted)
		}
	}
}
