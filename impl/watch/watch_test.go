package watch_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"
	"github.com/hashicorp/hcl"
	"go.uber.org/goleak"

	"tribune/harness/lab"
	"tribune/impl/host"
	"tribune/impl/system"
	"tribune/impl/watch"
	"tribune/sim/simdisk"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

// world is a machine with an HTTP API like an agent's. It records the commands that run on it.
type world struct {
	*testing.T
	lab  *lab.Lab
	disk *simdisk.Disk

	mu        sync.Mutex
	changed   chan struct{}
	responses map[string]string // responses by path
	index     map[string]uint64
	requests  []string
	down      bool
	ran       []string // command, indexes and input of each handler
	onRun     func(ctx context.Context) (int, error)
}

const agentAddress = "10.0.0.1:8500"

func inWorld(t *testing.T, f func(w *world)) {
	t.Helper()
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		m := l.Machine("m1", "10.0.0.1")
		m.Enter()
		w := &world{T: t, lab: l, disk: m.Disk(), changed: make(chan struct{}),
			responses: map[string]string{}, index: map[string]uint64{}}
		l.Commands = w.run
		stop := w.serve(m.Stack(), agentAddress, w)
		f(w)
		stop()
	})
}

// serve serves HTTP on a host until stop is called.
func (w *world) serve(n host.Network, address string, handler http.Handler) (stop func()) {
	l, err := n.Listen(w.Context(), "tcp", address)
	if err != nil {
		w.Fatal(err)
	}
	s := http.Server{Handler: handler}
	done := make(chan error)
	go func() { done <- s.Serve(l) }()
	return func() {
		if err := s.Close(); err != nil {
			w.Error(err)
		}
		<-done // returns once the server is closed
	}
}

// set changes a response of the API.
func (w *world) set(path, response string, index uint64) {
	w.mu.Lock()
	w.responses[path], w.index[path] = response, index
	w.wake()
	w.mu.Unlock()
	w.lab.Quiesce()
}

func (w *world) wake() {
	close(w.changed)
	w.changed = make(chan struct{})
}

func (w *world) setDown(down bool) {
	w.mu.Lock()
	w.down = down
	w.wake()
	w.mu.Unlock()
}

// ServeHTTP responds as an agent does, with blocking queries.
func (w *world) ServeHTTP(rw http.ResponseWriter, r *http.Request) {
	w.mu.Lock()
	defer w.mu.Unlock()
	q := r.URL.Query()
	index, _ := strconv.ParseUint(q.Get("index"), 10, 64) // 0 without an index
	q.Del("index")
	line := r.URL.Path + "?" + q.Encode() + " " + r.Header.Get("X-Consul-Token")
	if !slices.Contains(w.requests, line) {
		w.requests = append(w.requests, line)
	}
	wait := time.After(5 * time.Minute)
	for waiting := true; waiting && max(w.index[r.URL.Path], 1) == index && !w.down; {
		changed := w.changed
		w.mu.Unlock()
		select {
		case <-changed:
		case <-wait:
			waiting = false
		case <-r.Context().Done():
			waiting = false
		}
		w.mu.Lock()
	}
	if w.down {
		rw.WriteHeader(http.StatusInternalServerError)
		return
	}
	rw.Header().Set("X-Consul-Index", strconv.FormatUint(max(w.index[r.URL.Path], 1), 10))
	if w.responses[r.URL.Path] == "" {
		rw.WriteHeader(http.StatusNotFound)
		return
	}
	_, _ = io.WriteString(rw, w.responses[r.URL.Path])
}

// run is the fake for all commands. It records the call and then calls w.onRun.
func (w *world) run(ctx context.Context, c system.Command) (int, error) {
	in, err := io.ReadAll(c.Stdin)
	if err != nil {
		return 0, err
	}
	var env []string
	for _, e := range c.Env {
		_, v, _ := strings.Cut(e, "=")
		env = append(env, v)
	}
	w.mu.Lock()
	w.ran = append(w.ran, fmt.Sprintf("%s %s: %s", strings.Join(c.Args, " "), strings.Join(env, " after "),
		strings.TrimSpace(string(in))))
	onRun := w.onRun
	w.mu.Unlock()
	if onRun != nil {
		return onRun(ctx)
	}
	return 0, nil
}

// checkRuns checks the handlers that have run since its last call.
func (w *world) checkRuns(want ...string) {
	w.Helper()
	w.lab.Quiesce()
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Equal(w.ran, want) {
		w.Errorf("these handlers ran:\n%s\nwant\n%s", strings.Join(w.ran, "\n"), strings.Join(want, "\n"))
	}
	w.ran = nil
}

// engine starts an engine with watches, like an agent.
func (w *world) engine(watches ...*watch.Watch) *watch.Engine {
	e := watch.New(watch.Config{Address: agentAddress, File: "/watches.json",
		Logger: slog.New(slog.DiscardHandler)})
	e.Set(watches)
	return e
}

func (w *world) parse(text string) *watch.Watch {
	w.Helper()
	var settings map[string]any
	if err := hcl.Decode(&settings, text); err != nil {
		w.Fatal(err)
	}
	parsed, err := watch.Parse(settings)
	if err != nil {
		w.Fatal(err)
	}
	return parsed
}

// key returns a watch of the key "a".
func (w *world) key() *watch.Watch { return w.parse(`type = "key", key = "a", args = ["h"]`) }

func (w *world) put(value string, index uint64) {
	w.set("/v1/kv/a", fmt.Sprintf(`[{"Key":"a","Value":%q,"ModifyIndex":%d}]`, value, index), index)
}

// keyRun returns the entry of w.ran that a handler run of the watch w.key() produces.
func (w *world) keyRun(value string, index, previous, modified int) string {
	return fmt.Sprintf(`h %d after %d: {"Key":"a","CreateIndex":0,"ModifyIndex":%d,"LockIndex":0,"Flags":0,`+
		`"Value":%q,"Session":""}`, index, previous, modified, value)
}

// TestHandlerRunsAtStartAndAtChanges checks that configured handlers behave like those of the watch
// command (consul#13428), and can detect missed changes (consul#6643).
func TestHandlerRunsAtStartAndAtChanges(t *testing.T) {
	inWorld(t, func(w *world) {
		e := w.engine(w.key())
		defer e.Close()
		w.checkRuns("h 1 after 0: null") // the key does not exist
		previous := 1
		for index := 10; index < 15; index++ {
			w.put("dg==", uint64(index))
			w.checkRuns(w.keyRun("dg==", index, previous, index))
			previous = index
		}
		time.Sleep(24 * time.Hour)
		w.checkRuns()
	})
}

// TestEnvironmentDoesNotAffectWatches checks that an agent's watches ignore the CONSUL_* variables, which
// are meant for interactive commands.
func TestEnvironmentDoesNotAffectWatches(t *testing.T) {
	for name, value := range map[string]string{
		"CONSUL_HTTP_SSL": "true", "CONSUL_NAMESPACE": "team", "CONSUL_PARTITION": "east",
		"CONSUL_HTTP_ADDR":  "https://10.0.0.9:1",
		"CONSUL_HTTP_TOKEN": "t", "CONSUL_HTTP_TOKEN_FILE": "/none", "CONSUL_CACERT": "/none",
		"CONSUL_HTTP_AUTH": "user:password",
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, value)
			inWorld(t, func(w *world) {
				e := w.engine(w.key(), w.parse(`type = "key", key = "b", token = "t", args = ["h"]`))
				w.checkRuns("h 1 after 0: null", "h 1 after 0: null")
				w.put("MQ==", 5)
				w.checkRuns(w.keyRun("MQ==", 5, 1, 5))
				e.Close()
				slices.Sort(w.requests)
				if want := []string{"/v1/kv/a? ", "/v1/kv/b? t"}; !slices.Equal(w.requests, want) {
					w.Errorf("with %s=%s: requests to the agent = %q, want %q", name, value, w.requests, want)
				}
			})
		})
	}
}

func TestChangesDuringHandlerAreMerged(t *testing.T) {
	inWorld(t, func(w *world) {
		w.onRun = func(ctx context.Context) (int, error) {
			time.Sleep(10 * time.Second)
			return 0, nil
		}
		w.put("MQ==", 5)
		e := w.engine(w.key())
		defer e.Close()
		w.checkRuns(w.keyRun("MQ==", 5, 0, 5))
		w.put("Mg==", 6)
		w.put("Mw==", 7)
		w.checkRuns()
		time.Sleep(11 * time.Second)
		w.checkRuns(w.keyRun("Mw==", 7, 5, 7))
		time.Sleep(time.Minute)
	})
}

// TestHandlerRunsAgainOnlyAfterChange checks that a restart, a reload or an error does not rerun a handler
// for an unchanged result (consul#571, #1256, #809).
func TestHandlerRunsAgainOnlyAfterChange(t *testing.T) {
	inWorld(t, func(w *world) {
		w.put("MQ==", 5)
		e := w.engine(w.key())
		w.checkRuns(w.keyRun("MQ==", 5, 0, 5))
		e.Set([]*watch.Watch{w.key()}) // a reload without a change
		w.checkRuns()
		e.Close()
		w.checkRuns()

		e = w.engine(w.key()) // a restart without a change
		w.checkRuns()
		w.put("Mg==", 6)
		w.checkRuns(w.keyRun("Mg==", 6, 5, 6))
		e.Close()

		w.put("Mw==", 7)
		e = w.engine(w.key()) // a restart with a change
		w.checkRuns(w.keyRun("Mw==", 7, 6, 7))

		w.set("/v1/kv/a", w.responses["/v1/kv/a"], 8) // the index rises, but the result is the same
		w.checkRuns()

		w.setDown(true)
		time.Sleep(time.Minute)
		w.setDown(false)
		time.Sleep(5 * time.Minute)
		w.checkRuns()
		w.setDown(true)
		time.Sleep(time.Minute)
		w.put("NA==", 9)
		w.setDown(false)
		time.Sleep(5 * time.Minute)
		w.checkRuns(w.keyRun("NA==", 9, 7, 9))

		other := w.parse(`type = "key", key = "a", args = ["other"]`)
		e.Set([]*watch.Watch{w.key(), other}) // a reload with a new handler, which has no last result
		w.checkRuns(strings.Replace(w.keyRun("NA==", 9, 0, 9), "h ", "other ", 1))
		e.Set([]*watch.Watch{other})
		w.put("NQ==", 10)
		w.checkRuns(strings.Replace(w.keyRun("NQ==", 10, 9, 10), "h ", "other ", 1))
		e.Set([]*watch.Watch{w.key(), w.key()}) // the removal dropped the last result; each copy of a watch runs
		w.checkRuns(w.keyRun("NQ==", 10, 0, 10), w.keyRun("NQ==", 10, 0, 10))
		e.Close()
		e.Set([]*watch.Watch{other})
		w.checkRuns()
	})
}

func TestInterruptedHandlerRunsAgain(t *testing.T) {
	inWorld(t, func(w *world) {
		w.onRun = func(ctx context.Context) (int, error) {
			<-ctx.Done()
			return 0, ctx.Err()
		}
		w.put("MQ==", 5)
		e := w.engine(w.key())
		w.checkRuns(w.keyRun("MQ==", 5, 0, 5))
		e.Close()
		w.onRun = func(context.Context) (int, error) { return 3, nil }
		e = w.engine(w.key())
		w.checkRuns(w.keyRun("MQ==", 5, 0, 5))
		e.Close()
		e = w.engine(w.key()) // the handler failed, but it got the change
		w.checkRuns()
		w.put("Mg==", 6)
		w.checkRuns(w.keyRun("Mg==", 6, 5, 6))
		e.Close()
	})
}

func TestHandlersRunDespiteBrokenResultFile(t *testing.T) {
	inWorld(t, func(w *world) {
		w.put("MQ==", 5)
		for _, text := range []string{"no JSON", "null", "{}"} {
			if err := host.ReplaceFile(w.disk, "/watches.json", []byte(text)); err != nil {
				w.Fatal(err)
			}
			e := w.engine(w.key())
			w.checkRuns(w.keyRun("MQ==", 5, 0, 5))
			e.Close()
		}
		w.disk.Fail(simdisk.FailRule{Op: "sync"})
		e := w.engine(w.key())
		w.put("Mg==", 6)
		w.checkRuns(w.keyRun("Mg==", 6, 5, 6))
		e.Close()
	})
}

func TestEventIsHandledOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		ids := []string{"aaaaaaaa-0000-0000-0000-000000000001", "aaaaaaaa-0000-0000-0000-000000000002",
			"aaaaaaaa-0000-0000-0000-000000000003"}
		fire := func(from, to int) { // sets the agent's list of events
			var l []string
			for i := from; i < to; i++ {
				l = append(l, fmt.Sprintf(`{"ID":%q,"Name":"e%d"}`, ids[i], i))
			}
			index := uint64(1)
			if to > from {
				index = (&capi.Event{}).IDToIndex(ids[to-1])
			}
			w.set("/v1/event/list", "["+strings.Join(l, ",")+"]", index)
		}
		names := func() (all string) {
			w.lab.Quiesce()
			for _, line := range w.ran {
				_, data, _ := strings.Cut(line, ": ")
				var events []capi.UserEvent
				if err := json.Unmarshal([]byte(data), &events); err != nil {
					w.Fatal(err)
				}
				all += "["
				for _, e := range events {
					all += e.Name
				}
				all += "]"
			}
			w.ran = nil
			return all
		}
		definition := `type = "event", name = "e", args = ["h"]`
		step := func(what, want string) {
			w.Helper()
			if got := names(); got != want {
				w.Errorf("%s: handled events = %q, want %q", what, got, want)
			}
		}
		fire(0, 0)
		e := w.engine(w.parse(definition))
		step("before any event", "[]")
		fire(0, 1)
		step("after the first event", "[e0]")
		fire(0, 2)
		step("after the second event", "[e1]")
		e.Close()
		e = w.engine(w.parse(definition))
		step("after a restart of the watch", "")
		fire(0, 3)
		step("after the third event", "[e2]")
		e.Close()
		fire(0, 0)
		e = w.engine(w.parse(definition))
		step("after a restart of the agent", "")
		e.Close()
	})
}
