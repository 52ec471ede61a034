package watch_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/base/system"
	"tribune/impl/local/watch"
)

func TestHTTPHandler(t *testing.T) {
	withFakeAgent(t, func(a *fakeAgent) {
		var got []string
		status := 500
		stop := a.serve(a.lab.Machine("m2", "10.0.0.2").Stack(), "10.0.0.2:80",
			http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
				b, _ := io.ReadAll(r.Body)
				got = append(got, fmt.Sprint(r.Method, " ", r.URL.Path, " ", r.Header.Get("X-Consul-Index"), " after ",
					r.Header.Get("X-Consul-Previous-Index"), " ", r.Header["X-Mine"], " ", len(b) > 0))
				rw.WriteHeader(status)
			}))
		defer stop()
		a.put("MQ==", 5)
		e := a.engine(a.parse(`
			type = "key"
			key = "a"
			handler_type = "http"
			http_handler_config {
				path = "http://10.0.0.2/hook"
				method = "PUT"
				timeout = "5s"
				header { x-mine = ["a", "b"] }
			}`))
		defer e.Close()
		a.lab.Quiesce()
		a.put("Mg==", 6)
		a.lab.Quiesce()
		want := []string{"PUT /hook 5 after 0 [a b] true", "PUT /hook 6 after 5 [a b] true"}
		if !slices.Equal(got, want) {
			a.Errorf("handler requests = %q, want %q", got, want)
		}
	})
}

func TestHTTPHandlerUsesProxy(t *testing.T) {
	withFakeAgent(t, func(a *fakeAgent) {
		var got []string
		stop := a.serve(a.lab.Machine("m3", "10.0.0.3").Stack(), "10.0.0.3:3128",
			http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				got = append(got, r.URL.String())
			}))
		defer stop()
		a.Setenv("HTTP_PROXY", "http://10.0.0.3:3128")
		e := a.engine(a.parse(
			`type = "key", key = "a", handler_type = "http", http_handler_config { path = "http://hooks.example/hook" }`))
		a.lab.Quiesce()
		a.put("MQ==", 5)
		e.Close()
		// requests to the agent itself bypass the proxy
		if want := []string{"http://hooks.example/hook", "http://hooks.example/hook"}; !slices.Equal(got, want) {
			a.Errorf("the proxy got %q, want %q", got, want)
		}
	})
}

func TestWatchTypes(t *testing.T) {
	for settings, want := range map[string]string{
		`type = "key", key = "a/b", stale = true`:        "/v1/kv/a/b?stale= ",
		`type = "keyprefix", prefix = "a/", token = "t"`: "/v1/kv/a/?recurse= t",
		`type = "services", datacenter = "dc2"`:          "/v1/catalog/services?dc=dc2 ",
		`type = "nodes", filter = "x"`:                   "/v1/catalog/nodes?filter=x ",
		`type = "service", service = "web", tag = ["a", "b"], passingonly = true`: "/v1/health/service/web" +
			"?passing=1&tag=a&tag=b ",
		`type = "service", service = "web", tag = "a"`: "/v1/health/service/web?tag=a ",
		`type = "checks"`:                     "/v1/health/state/any? ",
		`type = "checks", state = "critical"`: "/v1/health/state/critical? ",
		`type = "checks", service = "web"`:    "/v1/health/checks/web? ",
		`type = "event", name = "deploy"`:     "/v1/event/list?name=deploy ",
	} {
		withFakeAgent(t, func(a *fakeAgent) {
			e := a.engine(a.parse(settings + "\n" + `args = "h"`))
			a.lab.Quiesce()
			e.Close()
			if !slices.Equal(a.requests, []string{want}) {
				a.Errorf("%s: requests = %q, want %q", settings, a.requests, want)
			}
		})
	}
}

func TestInvalidWatches(t *testing.T) {
	for text, want := range map[string]string{
		`{"args": ["h"]}`:                                          "Watch type must be specified",
		`{"type": "nonsense", "args": ["h"]}`:                      "Unsupported watch type: nonsense",
		`{"type": "key", "args": ["h"]}`:                           "Must specify a single key to watch",
		`{"type": "nodes", "key": "a", "args": ["h"]}`:             "Invalid parameters: [key]",
		`{"type": "nodes"}`:                                        "a watch must define a handler",
		`{"type": "nodes", "args": []}`:                            "watch args must be a non-empty list of strings",
		`{"type": "nodes", "args": [1]}`:                           "watch args must be a non-empty list of strings",
		`{"type": "nodes", "args": ""}`:                            "watch args must be a non-empty list of strings",
		`{"type": "nodes", "handler": ["h"]}`:                      "watch handler must be a non-empty string",
		`{"type": "nodes", "args": ["h"], "handler": "h"}`:         "only one watch handler allowed",
		`{"type": "nodes", "handler_type": "mail", "args": ["h"]}`: "handler type 'mail' not recognized",
		`{"type": "nodes", "handler_type": "http"}`: "Handler type 'http' requires " +
			"'http_handler_config' to be set",
		`{"type": "nodes", "handler_type": "http", ` +
			`"http_handler_config": {}}`: "Requires 'path' to be set",
		`{"type": "nodes", "handler_type": "http", ` +
			`"http_handler_config": {"path": "p", "timeout": "x"}}`: "Failed to parse timeout",
		`{"type": "nodes", "handler_type": "http", ` +
			`"http_handler_config": {"path": "p"}, "args": ["h"]}`: "only one watch handler allowed",
	} {
		var settings map[string]any
		if err := json.Unmarshal([]byte(text), &settings); err != nil {
			t.Fatal(err)
		}
		if w, err := watch.Parse(settings); err == nil || !strings.Contains(err.Error(), want) || w != nil {
			t.Errorf("Parse(%s) = %v, want an error with %q", text, err, want)
		}
	}
}

// TestHandlerOutputIsTruncated checks that a handler's long output is truncated in the log.
func TestHandlerOutputIsTruncated(t *testing.T) {
	withFakeAgent(t, func(a *fakeAgent) {
		var log bytes.Buffer
		a.lab.Commands = func(_ context.Context, c system.Command) (int, error) {
			_, err := io.Copy(c.Stdout, io.LimitReader(strings.NewReader(strings.Repeat("word ", 100000)), 1e6))
			return 1, err
		}
		e := watch.New(watch.Config{Address: agentAddress, Logger: slog.New(slog.NewTextHandler(&log, nil))})
		e.Set([]*watch.Watch{a.key()})
		a.lab.Quiesce()
		e.Close()
		if text := log.String(); !strings.Contains(text, "exit status 1") || !strings.Contains(text, "word word") ||
			len(text) > 5000 {
			a.Errorf("log = %d bytes (%.200s), want at most 5000 with the exit status and the output", len(text), text)
		}
	})
}

func TestShellHandler(t *testing.T) {
	withFakeAgent(t, func(a *fakeAgent) {
		e := a.engine(a.parse(`type = "key", key = "a", handler = "cat | wc"`))
		a.checkRuns("/bin/sh -c cat | wc 1 after 0: null")
		e.Close()
	})
}

func TestHandlerGrace(t *testing.T) {
	for name, stop := range map[string]func(*watch.Engine){
		"reload":   func(e *watch.Engine) { e.Set(nil) },
		"shutdown": func(e *watch.Engine) { e.Close() },
	} {
		withFakeAgent(t, func(a *fakeAgent) {
			var grace time.Duration
			ended := false
			a.lab.Commands = func(ctx context.Context, c system.Command) (int, error) {
				<-ctx.Done()
				canceled := time.Now()
				<-c.Hurry
				grace = time.Since(canceled)
				ended = true
				return 0, nil
			}
			e := watch.New(watch.Config{Address: agentAddress, Logger: slog.New(slog.DiscardHandler)})
			defer e.Close()
			e.Set([]*watch.Watch{a.key()})
			a.lab.Quiesce()
			if stop(e); !ended || grace != 5*time.Second {
				a.Errorf("%s: handler ended = %t with a grace period of %v, want true and 5s", name, ended, grace)
			}
		})
	}
}
