package harness

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"tribune/linearizability"
)

func TestHTTPRequests(t *testing.T) {
	o := &linearizability.Op{Key: "a/b c", Value: `"&{key}`}
	for template, want := range map[string]string{
		"PUT /{key} {value}":                `PUT http://n:80/a/b%20c  "&{key}`,
		"GET /set?k={key}&v={value}":        `GET http://n:80/set?k=a%2Fb+c&v=%22%26%7Bkey%7D  `,
		`POST /key {"{key}": "{value}"}`:    `POST http://n:80/key application/json {"a/b c": "\"\u0026{key}"}`,
		"POST /set key={key}&value={value}": `POST http://n:80/set application/x-www-form-urlencoded key=a%2Fb+c&value=%22%26%7Bkey%7D`,
	} {
		r, err := HTTP{Port: 80}.request(t.Context(), "n", template, o)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(r.Body) // it is in memory
		if got := fmt.Sprintf("%s %s %s %s", r.Method, r.URL, r.Header.Get("Content-Type"), body); got != want {
			t.Errorf("request(%q) = %s, want %s", template, got, want)
		}
	}
}

// outcome summarizes the result of Do.
func outcome(o linearizability.Op, err error) string {
	switch {
	case errors.Is(err, ErrNotApplied):
		return "not applied"
	case err != nil:
		return "unknown"
	case o.Found:
		return "found " + o.Seen
	}
	return "ok"
}

func TestHTTPResponses(t *testing.T) {
	const get, put, del = linearizability.Get, linearizability.Put, linearizability.Delete
	for _, c := range []struct {
		kind       linearizability.Kind
		field      string
		status     int
		body, want string
	}{
		{get, "", 200, "v\n", "found v"},
		{get, "", 200, "", "ok"},
		{get, "", 404, "page not found", "ok"},
		{get, "", 500, "error: unknown key", "ok"},
		{get, "", 500, "disk", "unknown"},
		{get, "{key}", 200, `{"k.1": "v"}`, "found v"},
		{get, "items.0.value", 200, `{"items": [{"value": "v"}]}`, "found v"},
		{get, "items.0.value", 200, `{"items": []}`, "ok"},
		{get, "value", 200, `{"value": null}`, "ok"},
		{get, "value", 200, `{"value": {}}`, "unknown"},
		{get, "value", 200, `v`, "unknown"},
		{put, "", 204, "", "ok"},
		{put, "", 404, "", "unknown"},
		{put, "", 421, "", "not applied"},
		{put, "", 307, "", "ok"},
		{put, "", 302, "", "unknown"}, // the client would continue with a GET
		{del, "", 404, "", "ok"},
		{linearizability.CAS, "", 200, "", "not applied"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/leader" {
				w.Header().Set("Location", "/leader")
				w.WriteHeader(c.status)
				fmt.Fprint(w, c.body)
			}
		}))
		address := server.Listener.Addr().(*net.TCPAddr)
		h := HTTP{Port: address.Port, Delete: "DELETE /{key}", Field: c.field, NotFound: "unknown key"}
		o := linearizability.Op{Kind: c.kind, Key: "k.1"}
		err := h.Do(t.Context(), &Client{At: address.IP.String()}, &o)
		if got := outcome(o, err); got != c.want {
			t.Errorf("Do(%s) with the field %q and the response %d %s: %s (%v), want %s", c.kind, c.field, c.status, c.body,
				got, err, c.want)
		}
		server.Close()
	}
}

func TestRedisReplies(t *testing.T) {
	const get, put = linearizability.Get, linearizability.Put
	for _, c := range []struct {
		kind        linearizability.Kind
		reply, want string
	}{
		{get, "$4\r\nv\r\nw\r\n", "found v\r\nw"},
		{get, "+v\r\n", "found v"},
		{get, "$-1\r\n", "ok"},
		{get, "*2\r\n$1\r\nv\r\n$-1\r\n", "found v"},
		{get, "*0\r\n", "ok"},
		{get, "-ERR no such key\r\n", "ok"},
		{get, "-ERR disk\r\n", "unknown"},
		{get, "$4\r\nv", "unknown"},
		{get, "$99999999999\r\n", "unknown"},
		{get, "HTTP/1.1 400 Bad Request\r\n", "unknown"},
		{get, "\n", "unknown"},
		{put, "+OK\r\n", "ok"},
		{put, "$-1\r\n", "unknown"},
		{put, "-ERR no such key\r\n", "unknown"},
		{put, "-MOVED 0 b:6379\r\n", "unknown"},
	} {
		ours, theirs := net.Pipe()
		go io.Copy(io.Discard, theirs)
		client := &Client{At: "n", redis: &redisConn{"n:6379", ours, bufio.NewReader(strings.NewReader(c.reply))}}
		o := linearizability.Op{Kind: c.kind, Key: "k"}
		err := Redis{NotFound: "no such key"}.Do(t.Context(), client, &o)
		if got := outcome(o, err); got != c.want || got == "unknown" && c.kind == get && client.redis != nil {
			t.Errorf("Do(%s) with the reply %q: %s (%v), connected: %t; want %s, and no connection after a failed read", c.kind,
				c.reply, got, err, client.redis != nil, c.want)
		}
		client.closeRedis()
	}
}

func TestInvalidWorkloadsAndOrdersAreRefused(t *testing.T) {
	library := Library[int]{
		Open: func(string) (int, error) { return 0, nil },
		Get:  func(int, []byte) ([]byte, error) { return nil, nil },
		Put:  func(int, []byte, []byte) error { return nil },
	}
	for want, c := range map[string]System{
		"Port is 0, and must be between 1 and 65535": {Workload: HTTP{}},
		`"/{key}" is not a method, a path`:           {Workload: HTTP{Port: 80, Get: "/{key}"}},
		`"PUT /{key}" for Put has no {value}`:        {Workload: HTTP{Port: 80, Put: "PUT /{key}"}},
		`"GET /value" has no {key}`:                  {Workload: HTTP{Port: 80, Get: "GET /value"}},
		"is not JSON; write placeholders in quotes":  {Workload: HTTP{Port: 80, Put: `PUT /{key} {"v": {value}}`}},
		`"DEL" has no {key}`:                         {Workload: Redis{Delete: "DEL"}},
		"a command in Setup is empty":                {Workload: Redis{Setup: []string{" "}}},
		"a Library needs Open, Get and Put":          {Workload: Library[int]{}},
		"leave out Main and Program":                 {Workload: library},
		"Keys has an empty key":                      {Keys: []string{""}},
		"Consistency needs a Workload or Keys":       {Consistency: Eventual},
		"Consistency is 7":                           {Consistency: 7},
		`Order["c"]: there is no node "c"`:           {Order: map[string]Wait{"c": {For: "a:80"}}},
		`Order["a"]: there is no node "c"`:           {Order: map[string]Wait{"a": {For: "c:80"}}},
		`For is "b", and must be a node and a port`:  {Order: map[string]Wait{"a": {For: "b"}}},
		`Order["a"].Delay is -1s`:                    {Order: map[string]Wait{"a": {Delay: -time.Second}}},
		"a waits for b waits for a":                  {Order: map[string]Wait{"a": {For: "b:80"}, "b": {For: "a:80"}}},
	} {
		_, err := systemWith(func(s *System) {
			s.Nodes, s.Workload, s.Keys, s.Consistency, s.Order = []string{"a", "b"}, c.Workload, c.Keys, c.Consistency, c.Order
		}).get("s")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("get() = %v, want an error with %q", err, want)
		}
	}
}
