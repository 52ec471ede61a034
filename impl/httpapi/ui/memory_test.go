package ui

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"runtime"
	"strings"
	"testing"
)

// A longList is a response that the API writes item by item. It measures how much of it the reader retains.
type longList struct {
	opening, closing string
	item             string // JSON, in which @ stands for the padding
	retained         int64  // growth of the live heap between the first item and the last
}

// The list is many times as long as a page, and its padding outweighs everything else.
const (
	longListItems = 1000
	paddingSize   = 2000
)

func liveHeap() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func (l *longList) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	padding := strings.Repeat("x", paddingSize-4)
	before := liveHeap()
	io.WriteString(w, l.opening+"[")
	for i := range longListItems {
		if i > 0 {
			io.WriteString(w, ",")
		}
		io.WriteString(w, strings.ReplaceAll(l.item, "@", fmt.Sprintf("%04d%s", i, padding)))
	}
	l.retained = max(l.retained, liveHeap()-before)
	io.WriteString(w, "]"+l.closing)
}

func (l *longList) checkRetained(t *testing.T) {
	t.Helper()
	const size = longListItems * paddingSize
	if l.retained > size/3 {
		t.Errorf("the UI retained %d bytes of a list of %d, want at most a third", l.retained, size)
	}
}

func TestPagesRetainLittleOfLongLists(t *testing.T) {
	const (
		entry  = `{"Key": "a/k", "Value": "@", "Session": "s", "CreateIndex": 7}`
		holder = `{"ID": "i", "Name": "n", "Description": "@", "Policies": [{"ID": "p"}]}`
	)
	for _, c := range []struct {
		page, endpoint string
		list           longList
		want           string
	}{
		{"delete-folder/a/", "/v1/kv/a%2F", longList{item: entry}, "1,000 are locked"},
		{"delete-folder/refused/", "/v1/txn", longList{opening: `{"Results":`, item: `{"KV":` + entry + "}", closing: "}"}, "1,000 keys"},
		{"kv/a/", "/v1/kv/a%2F", longList{item: `"a%2F@"`}, "1–100 of 1,000"},
		{"kv/refused/", "/v1/kv/{$}", longList{item: `"other%2F@"`}, "There are none"},
		{"search?filter=xx", "/v1/kv/{$}", longList{item: `"@"`}, "1,000"},
		{"acls/tokens", "/v1/acl/tokens", longList{item: holder}, "1–100 of 1,000"},
		{"acls/policies", "/v1/acl/policies", longList{item: holder}, "1–100 of 1,000"},
		{"acls/roles?filter=Name==n", "/v1/acl/roles", longList{item: holder}, "1–100 of 1,000"},
		{"acls/auth-methods", "/v1/acl/auth-methods", longList{item: holder}, "1–100 of 1,000"},
		{"acls/tokens/create", "/v1/acl/policies", longList{item: holder}, "0999xx"},
		{"acls/policies/p/delete", "/v1/acl/tokens", longList{item: holder}, "and 980 more"},
		{"acls/policies/p/delete", "/v1/acl/roles", longList{item: holder}, "1,000 roles"},
		{"acls/policies/p/delete", "/v1/acl/binding-rules", longList{item: `{"Description": "@", "BindType": "policy"}`}, "1,000 binding rules"},
		{"queries", "/v1/query", longList{item: `{"Name": "@"}`}, "1–100 of 1,000"},
		{"queries?try=q", "/v1/query/q/execute",
			longList{opening: `{"Nodes":`, item: `{"Node": {}, "Service": {"Meta": {"m": "@"}}}`, closing: `, "DNS": {}, "Service": "web"}`},
			"1,000 instances of web"},
		{"cluster", "/v1/agent/members", longList{item: `{"Name": "n", "Status": 1, "Tags": {"t": "@"}}`}, "1–100 of 1,000"},
	} {
		t.Run(c.page, func(t *testing.T) {
			a := newFakeAPI(t)
			a.Handle(c.endpoint, &c.list)
			a.respond("/v1/acl/policy/p", `{"ID": "p"}`)
			a.respond("/", "null")
			a.HandleFunc("/v1/kv/refused%2F", func(w http.ResponseWriter, _ *http.Request) {
				http.Error(w, "invalid key name", http.StatusInternalServerError)
			})
			a.expect(c.page, nil, http.StatusOK, c.want)
			c.list.checkRetained(t)
		})
	}
}

func TestDeletingFolderRetainsNoValues(t *testing.T) {
	entries := &longList{item: `{"Value": "@", "CreateIndex": 7}`}
	a := newFakeAPI(t)
	a.Handle("GET /v1/kv/", entries)
	a.respond("DELETE /v1/kv/", "true")
	page := a.expect("delete-folder/a/", nil, http.StatusOK)
	a.expect("delete-folder/a/", url.Values{"confirmed": {confirmedState(page)}}, http.StatusSeeOther)
	entries.checkRetained(t)
}

// confirmedState returns the hidden field of a page that asks for a confirmation.
func confirmedState(page string) string {
	_, rest, _ := strings.Cut(page, `name="confirmed" value="`)
	state, _, _ := strings.Cut(rest, `"`)
	return state
}

// A live page repeats its reads as blocking queries, only to learn when they return.
func TestLiveUpdatesRetainNoResponse(t *testing.T) {
	keys := &longList{item: `"@"`}
	v := &visit{
		api:     client{handler: keys, visitor: httptest.NewRequest("GET", "/", nil)},
		watches: []call{{method: "GET", path: "/v1/kv/"}},
	}
	if err := v.awaitChange(t.Context(), func() error { return nil }); err != nil {
		t.Fatalf("awaitChange() = %v, want nil", err)
	}
	keys.checkRetained(t)
}

func TestListsShortenDescriptions(t *testing.T) {
	description := strings.Repeat("x", 50_000) + "middle" + strings.Repeat("x", 50_000)
	for _, kind := range []string{"tokens", "policies", "roles", "auth-methods"} {
		a := newFakeAPI(t)
		a.respond("/", "null")
		a.respond("/v1/acl/"+kind, fmt.Sprintf(`[{"Description": %q}]`, description))
		if page := a.expect("acls/"+kind+"?filter=middle", nil, http.StatusOK, "x … x"); len(page) > 10_000 {
			t.Errorf("the list of %s has %d bytes, want at most 10000", kind, len(page))
		}
	}
}

// A confirmation must not count the first part of a folder as the whole.
func TestIncompleteListFails(t *testing.T) {
	for name, handler := range map[string]http.HandlerFunc{
		"truncated": func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `[{}`) },
		"no list":   func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `{}`) },
		"malformed": func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, `[{}, x`)
			w.Write(bytes.Repeat([]byte(", {}"), 10_000)) // must not block
		},
		"aborted": func(w http.ResponseWriter, _ *http.Request) {
			io.WriteString(w, `[{}`)
			panic(http.ErrAbortHandler)
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := newFakeAPI(t)
			a.Handle("/v1/kv/", handler)
			a.expect("delete-folder/a/", nil, http.StatusInternalServerError, "The request failed")
		})
	}
}

func TestDecodingEndsWithRequest(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	endless := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, err := io.WriteString(w, "[1")
		for err == nil {
			_, err = io.WriteString(w, ",1")
		}
	})
	c := client{handler: endless, visitor: httptest.NewRequest("GET", "/", nil)}
	if _, err := c.do(ctx, call{method: "GET", path: "/"}, eachItem(func(int) { cancel() })); err == nil {
		t.Errorf("do() of a canceled request = nil, want an error")
	}
}
