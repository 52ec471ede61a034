package watch_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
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
	"tribune/impl/base/system"
	"tribune/impl/host"
	"tribune/impl/local/watch"
	"tribune/sim/simdisk"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

// fakeAgent is a machine with an HTTP API like an agent's. It records the commands that run on it.
type fakeAgent struct {
	*testing.T
	lab  *lab.Lab
	disk *simdisk.Disk

	mu        sync.Mutex
	changed   chan struct{}
	responses map[string]string // responses by path
	index     map[string]uint64
	requests  []string // path, query (without the index) and token of each distinct request
	down      bool
	runs      []string // command, indexes and input of each handler run
	onRun     func(ctx context.Context) (int, error)
}

const agentAddress = "10.0.0.1:8500"

func withFakeAgent(t *testing.T, f func(a *fakeAgent)) {
	t.Helper()
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		m := l.Machine("m1", "10.0.0.1")
		m.Enter()
		a := &fakeAgent{T: t, lab: l, disk: m.Disk(), changed: make(chan struct{}),
			responses: map[string]string{}, index: map[string]uint64{}}
		l.Commands = a.run
		stop := a.serve(m.Stack(), agentAddress, a)
		f(a)
		stop()
	})
}

// serve serves HTTP at address until stop is called.
func (a *fakeAgent) serve(n host.Network, address string, handler http.Handler) (stop func()) {
	l, err := n.Listen(a.Context(), "tcp", address)
	if err != nil {
		a.Fatal(err)
	}
	s := http.Server{Handler: handler}
	done := make(chan error)
	go func() { done <- s.Serve(l) }()
	return func() {
		if err := s.Close(); err != nil {
			a.Error(err)
		}
		<-done // returns once the server is closed
	}
}

// set changes a response of the API.
func (a *fakeAgent) set(path, response string, index uint64) {
	a.mu.Lock()
	a.responses[path], a.index[path] = response, index
	a.wake()
	a.mu.Unlock()
	a.lab.Quiesce()
}

func (a *fakeAgent) wake() {
	close(a.changed)
	a.changed = make(chan struct{})
}

func (a *fakeAgent) setDown(down bool) {
	a.mu.Lock()
	a.down = down
	a.wake()
	a.mu.Unlock()
}

// ServeHTTP responds as an agent does, with blocking queries.
func (a *fakeAgent) ServeHTTP(rw http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	q := r.URL.Query()
	index, _ := strconv.ParseUint(q.Get("index"), 10, 64) // 0 without an index
	q.Del("index")
	line := r.URL.Path + "?" + q.Encode() + " " + r.Header.Get("X-Consul-Token")
	if !slices.Contains(a.requests, line) {
		a.requests = append(a.requests, line)
	}
	wait := time.After(5 * time.Minute)
	for waiting := true; waiting && max(a.index[r.URL.Path], 1) == index && !a.down; {
		changed := a.changed
		a.mu.Unlock()
		select {
		case <-changed:
		case <-wait:
			waiting = false
		case <-r.Context().Done():
			waiting = false
		}
		a.mu.Lock()
	}
	if a.down {
		rw.WriteHeader(http.StatusInternalServerError)
		return
	}
	rw.Header().Set("X-Consul-Index", strconv.FormatUint(max(a.index[r.URL.Path], 1), 10))
	if a.responses[r.URL.Path] == "" {
		rw.WriteHeader(http.StatusNotFound)
		return
	}
	_, _ = io.WriteString(rw, a.responses[r.URL.Path])
}

// run is the fake for all commands. It records the call and then calls a.onRun.
func (a *fakeAgent) run(ctx context.Context, c system.Command) (int, error) {
	in, err := io.ReadAll(c.Stdin)
	if err != nil {
		return 0, err
	}
	var env []string
	for _, e := range c.Env {
		_, v, _ := strings.Cut(e, "=")
		env = append(env, v)
	}
	a.mu.Lock()
	a.runs = append(a.runs, fmt.Sprintf("%s %s: %s", strings.Join(c.Args, " "), strings.Join(env, " after "),
		strings.TrimSpace(string(in))))
	onRun := a.onRun
	a.mu.Unlock()
	if onRun != nil {
		return onRun(ctx)
	}
	return 0, nil
}

// checkRuns checks the handlers that have run since its last call.
func (a *fakeAgent) checkRuns(want ...string) {
	a.Helper()
	a.lab.Quiesce()
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Equal(a.runs, want) {
		a.Errorf("these handlers ran:\n%s\nwant\n%s", strings.Join(a.runs, "\n"), strings.Join(want, "\n"))
	}
	a.runs = nil
}

// engine starts an engine with watches, like an agent.
func (a *fakeAgent) engine(watches ...*watch.Watch) *watch.Engine {
	e := watch.New(watch.Config{Address: agentAddress, File: "/watches.json",
		Logger: slog.New(slog.DiscardHandler)})
	e.Set(watches)
	return e
}

func (a *fakeAgent) parse(text string) *watch.Watch {
	a.Helper()
	var settings map[string]any
	if err := hcl.Decode(&settings, text); err != nil {
		a.Fatal(err)
	}
	parsed, err := watch.Parse(settings)
	if err != nil {
		a.Fatal(err)
	}
	return parsed
}

// key returns a watch of the key "a".
func (a *fakeAgent) key() *watch.Watch { return a.parse(`type = "key", key = "a", args = ["h"]`) }

func (a *fakeAgent) put(value string, index uint64) {
	a.set("/v1/kv/a", fmt.Sprintf(`[{"Key":"a","Value":%q,"ModifyIndex":%d}]`, value, index), index)
}

// keyRun returns the entry of a.runs that a handler run of the watch a.key() produces.
func (a *fakeAgent) keyRun(value string, index, previous, modifyIndex int) string {
	return fmt.Sprintf(`h %d after %d: {"Key":"a","CreateIndex":0,"ModifyIndex":%d,"LockIndex":0,"Flags":0,`+
		`"Value":%q,"Session":""}`, index, previous, modifyIndex, value)
}

// TestHandlerRunsAtStartAndAtChanges checks that configured handlers behave like those of the watch
// command (consul#13428), and can detect missed changes (consul#6643).
func TestHandlerRunsAtStartAndAtChanges(t *testing.T) {
	withFakeAgent(t, func(a *fakeAgent) {
		e := a.engine(a.key())
		defer e.Close()
		a.checkRuns("h 1 after 0: null") // the key does not exist
		previous := 1
		for index := 10; index < 15; index++ {
			a.put("dg==", uint64(index))
			a.checkRuns(a.keyRun("dg==", index, previous, index))
			previous = index
		}
		time.Sleep(24 * time.Hour)
		a.checkRuns()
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
			withFakeAgent(t, func(a *fakeAgent) {
				e := a.engine(a.key(), a.parse(`type = "key", key = "b", token = "t", args = ["h"]`))
				a.checkRuns("h 1 after 0: null", "h 1 after 0: null")
				a.put("MQ==", 5)
				a.checkRuns(a.keyRun("MQ==", 5, 1, 5))
				e.Close()
				slices.Sort(a.requests)
				if want := []string{"/v1/kv/a? ", "/v1/kv/b? t"}; !slices.Equal(a.requests, want) {
					a.Errorf("with %s=%s: requests to the agent = %q, want %q", name, value, a.requests, want)
				}
			})
		})
	}
}

func TestChangesDuringHandlerAreMerged(t *testing.T) {
	withFakeAgent(t, func(a *fakeAgent) {
		a.onRun = func(ctx context.Context) (int, error) {
			time.Sleep(10 * time.Second)
			return 0, nil
		}
		a.put("MQ==", 5)
		e := a.engine(a.key())
		defer e.Close()
		a.checkRuns(a.keyRun("MQ==", 5, 0, 5))
		a.put("Mg==", 6)
		a.put("Mw==", 7)
		a.checkRuns()
		time.Sleep(11 * time.Second)
		a.checkRuns(a.keyRun("Mw==", 7, 5, 7))
		time.Sleep(time.Minute)
	})
}

// TestHandlerRunsAgainOnlyAfterChange checks that a restart, a reload or an error does not rerun a handler
// for an unchanged result (consul#571, #1256, #809).
func TestHandlerRunsAgainOnlyAfterChange(t *testing.T) {
	withFakeAgent(t, func(a *fakeAgent) {
		a.put("MQ==", 5)
		e := a.engine(a.key())
		a.checkRuns(a.keyRun("MQ==", 5, 0, 5))
		e.Set([]*watch.Watch{a.key()}) // a reload without a change
		a.checkRuns()
		e.Close()
		a.checkRuns()

		e = a.engine(a.key()) // a restart without a change
		a.checkRuns()
		a.put("Mg==", 6)
		a.checkRuns(a.keyRun("Mg==", 6, 5, 6))
		e.Close()

		a.put("Mw==", 7)
		e = a.engine(a.key()) // a restart with a change
		a.checkRuns(a.keyRun("Mw==", 7, 6, 7))

		a.set("/v1/kv/a", a.responses["/v1/kv/a"], 8) // the index rises, but the result is the same
		a.checkRuns()

		a.setDown(true)
		time.Sleep(time.Minute)
		a.setDown(false)
		time.Sleep(5 * time.Minute)
		a.checkRuns()
		a.setDown(true)
		time.Sleep(time.Minute)
		a.put("NA==", 9)
		a.setDown(false)
		time.Sleep(5 * time.Minute)
		a.checkRuns(a.keyRun("NA==", 9, 7, 9))

		other := a.parse(`type = "key", key = "a", args = ["other"]`)
		e.Set([]*watch.Watch{a.key(), other}) // a reload with a new handler, which has no last result
		a.checkRuns(strings.Replace(a.keyRun("NA==", 9, 0, 9), "h ", "other ", 1))
		e.Set([]*watch.Watch{other})
		a.put("NQ==", 10)
		a.checkRuns(strings.Replace(a.keyRun("NQ==", 10, 9, 10), "h ", "other ", 1))
		e.Set([]*watch.Watch{a.key(), a.key()}) // the removal dropped the last result; each copy of a watch runs
		a.checkRuns(a.keyRun("NQ==", 10, 0, 10), a.keyRun("NQ==", 10, 0, 10))
		e.Close()
		e.Set([]*watch.Watch{other})
		a.checkRuns()
	})
}

func TestInterruptedHandlerRunsAgain(t *testing.T) {
	withFakeAgent(t, func(a *fakeAgent) {
		a.onRun = func(ctx context.Context) (int, error) {
			<-ctx.Done()
			return 0, ctx.Err()
		}
		a.put("MQ==", 5)
		e := a.engine(a.key())
		a.checkRuns(a.keyRun("MQ==", 5, 0, 5))
		e.Close()
		a.onRun = func(context.Context) (int, error) { return 0, nil }
		e = a.engine(a.key())
		a.checkRuns(a.keyRun("MQ==", 5, 0, 5))
		e.Close()
	})
}

func TestFailedHandlerRunsAgainAfterARestart(t *testing.T) {
	succeed := func(context.Context) (int, error) { return 0, nil }
	for name, fail := range map[string]func(context.Context) (int, error){
		"exit status":  func(context.Context) (int, error) { return 3, nil },
		"cannot start": func(context.Context) (int, error) { return 0, fs.ErrPermission },
	} {
		t.Run(name, func(t *testing.T) {
			withFakeAgent(t, func(a *fakeAgent) {
				a.onRun = succeed
				a.put("MQ==", 5)
				e := a.engine(a.key())
				a.checkRuns(a.keyRun("MQ==", 5, 0, 5))
				a.onRun = fail
				a.put("Mg==", 6)
				a.checkRuns(a.keyRun("Mg==", 6, 5, 6))
				e.Set([]*watch.Watch{a.key()}) // a handler may itself cause a reload
				a.checkRuns()
				e.Close()

				a.onRun = succeed
				e = a.engine(a.key())
				a.checkRuns(a.keyRun("Mg==", 6, 5, 6))
				a.onRun = fail
				a.put("Mw==", 7)
				a.checkRuns(a.keyRun("Mw==", 7, 6, 7))
				e.Close()

				a.onRun = succeed
				a.put("Mg==", 6) // as after a restore: the data of the last success
				e = a.engine(a.key())
				a.checkRuns(a.keyRun("Mg==", 6, 6, 6))
				e.Close()
				e = a.engine(a.key())
				a.checkRuns()
				e.Close()
			})
		})
	}
}

// boot sets what /proc says about the kernel's boot ID, and about the start of process 1.
func (a *fakeAgent) boot(id string, initStart int) {
	a.Helper()
	for name, text := range map[string]string{
		"/proc/sys/kernel/random/boot_id": id + "\n",
		"/proc/1/stat":                    fmt.Sprintf("1 (a) b) S 0 1 1 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 1 0 %d 170 30", initStart),
	} {
		if err := system.SaveFile(name, []byte(text)); err != nil {
			a.Fatal(err)
		}
	}
}

func TestHandlerRunsAgainAfterAReboot(t *testing.T) {
	withFakeAgent(t, func(a *fakeAgent) {
		a.put("MQ==", 5)
		e := a.engine(a.key())
		a.checkRuns(a.keyRun("MQ==", 5, 0, 5))
		e.Close()
		for _, c := range []struct {
			id        string
			initStart int
			runs      bool
		}{
			{"", 0, false},  // the boot is unknown, and is saved so, as by releases up to 0.12.0
			{"a", 7, false}, // an upgrade
			{"b", 7, true},  // a reboot
			{"b", 7, false}, // a restart
			{"b", 9, true},  // a new container
			{"b", 0, false}, // process 1 is hidden
			{"c", 0, true},
		} {
			a.Logf("start with %+v", c)
			a.boot(c.id, c.initStart)
			e := a.engine(a.key())
			if c.runs {
				a.checkRuns(a.keyRun("MQ==", 5, 5, 5))
			}
			e.Set([]*watch.Watch{a.key()})
			a.checkRuns()
			e.Close()
		}

		a.boot("d", 0)
		a.onRun = func(ctx context.Context) (int, error) {
			<-ctx.Done()
			return 0, ctx.Err()
		}
		for range 2 { // a run that was interrupted is still due
			e = a.engine(a.key())
			a.checkRuns(a.keyRun("MQ==", 5, 5, 5))
			e.Close()
		}
	})
}

func TestHandlersRunDespiteBrokenResultFile(t *testing.T) {
	withFakeAgent(t, func(a *fakeAgent) {
		a.put("MQ==", 5)
		for _, text := range []string{"no JSON", "null", "{}"} {
			if err := host.ReplaceFile(a.disk, "/watches.json", []byte(text)); err != nil {
				a.Fatal(err)
			}
			e := a.engine(a.key())
			a.checkRuns(a.keyRun("MQ==", 5, 0, 5))
			e.Close()
		}
		a.disk.Fail(simdisk.FailRule{Op: "sync"})
		e := a.engine(a.key())
		a.put("Mg==", 6)
		a.checkRuns(a.keyRun("Mg==", 6, 5, 6))
		e.Close()
	})
}

func TestEventIsHandledOnce(t *testing.T) {
	withFakeAgent(t, func(a *fakeAgent) {
		ids := []string{"aaaaaaaa-0000-0000-0000-000000000001", "aaaaaaaa-0000-0000-0000-000000000002",
			"aaaaaaaa-0000-0000-0000-000000000003"}
		setEvents := func(from, to int) {
			var l []string
			for i := from; i < to; i++ {
				l = append(l, fmt.Sprintf(`{"ID":%q,"Name":"e%d"}`, ids[i], i))
			}
			index := uint64(1)
			if to > from {
				index = (&capi.Event{}).IDToIndex(ids[to-1])
			}
			a.set("/v1/event/list", "["+strings.Join(l, ",")+"]", index)
		}
		handledEvents := func() (all string) {
			a.lab.Quiesce()
			for _, line := range a.runs {
				_, data, _ := strings.Cut(line, ": ")
				var events []capi.UserEvent
				if err := json.Unmarshal([]byte(data), &events); err != nil {
					a.Fatal(err)
				}
				all += "["
				for _, e := range events {
					all += e.Name
				}
				all += "]"
			}
			a.runs = nil
			return all
		}
		definition := `type = "event", name = "e", args = ["h"]`
		checkHandled := func(what, want string) {
			a.Helper()
			if got := handledEvents(); got != want {
				a.Errorf("%s: handled events = %q, want %q", what, got, want)
			}
		}
		setEvents(0, 0)
		e := a.engine(a.parse(definition))
		checkHandled("before any event", "[]")
		setEvents(0, 1)
		checkHandled("after the first event", "[e0]")
		setEvents(0, 2)
		checkHandled("after the second event", "[e1]")
		e.Close()
		e = a.engine(a.parse(definition))
		checkHandled("after a restart of the watch", "")
		e.Close()
		a.boot("another", 1)
		e = a.engine(a.parse(definition))
		checkHandled("after a reboot", "")
		a.onRun = func(context.Context) (int, error) { return 3, nil }
		setEvents(0, 3)
		checkHandled("after the third event", "[e2]")
		e.Close()
		e = a.engine(a.parse(definition))
		checkHandled("after a failure and a restart of the watch", "[e2]")
		e.Close()
		setEvents(0, 0)
		e = a.engine(a.parse(definition))
		checkHandled("after a restart of the agent", "")
		e.Close()
	})
}
