package ui

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
)

// statusError is an error with an HTTP status, from the API or from the UI itself.
type statusError struct {
	status  int
	message string
}

func (e *statusError) Error() string { return e.message }

func errorf(status int, format string, args ...any) error {
	return &statusError{status, fmt.Sprintf(format, args...)}
}

func statusOf(err error) int {
	if e, ok := errors.AsType[*statusError](err); ok {
		return e.status
	}
	if err != nil {
		return http.StatusInternalServerError
	}
	return http.StatusOK
}

// client calls the HTTP API on behalf of a visitor.
type client struct {
	handler    http.Handler
	visitor    *http.Request
	datacenter string
	token      string // ACL token from signing in; if set, it replaces the visitor's X-Consul-Token header

	// unreachable is the error of the request for the leader's address. If it is set, calls that need a server
	// fail with it at once, since each would wait as long again.
	unreachable error
}

// call is a request to the API.
type call struct {
	method string
	path   string // escaped
	query  url.Values
	body   []byte

	agentOnly bool // the agent responds from its own state
}

// with returns a copy of c with a query parameter set.
func (c call) with(name, value string) call {
	query := url.Values{}
	maps.Copy(query, c.query)
	query.Set(name, value)
	c.query = query
	return c
}

// response is an http.ResponseWriter that keeps the response in memory.
type response struct {
	bytes.Buffer
	header http.Header
	status int
}

func (r *response) Header() http.Header    { return r.header }
func (r *response) WriteHeader(status int) { r.status = status }

// do makes a call and decodes the response into out, unless out is nil. It returns the index for
// a blocking query, if the response has one. The 404 response for a missing key also has an index.
func (c client) do(ctx context.Context, req call, out any) (index string, err error) {
	if c.unreachable != nil && !req.agentOnly {
		return "", c.unreachable
	}
	target := req.path + "?" + req.with("dc", c.datacenter).query.Encode()
	r, err := http.NewRequestWithContext(ctx, req.method, target, bytes.NewReader(req.body))
	if err != nil {
		return "", err
	}
	r.RemoteAddr, r.Host, r.TLS = c.visitor.RemoteAddr, c.visitor.Host, c.visitor.TLS
	for _, name := range []string{"X-Consul-Token", "Authorization", "X-Forwarded-For"} { // set by proxies
		r.Header[name] = c.visitor.Header[name]
	}
	if c.token != "" {
		r.Header.Set("X-Consul-Token", c.token)
	}

	// Handlers may panic to abort a response, and blocking queries run in their own goroutines,
	// where net/http does not recover from panics.
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%s %s: %v", req.method, req.path, p)
		}
	}()
	w := &response{header: http.Header{}, status: http.StatusOK}
	c.handler.ServeHTTP(w, r)

	// The API sends errors as text. A JSON body is a result whatever the status, for example
	// for an unhealthy raft group or a transaction that was rolled back.
	index = w.header.Get("X-Consul-Index")
	if w.status != http.StatusOK && w.header.Get("Content-Type") != "application/json" {
		return index, &statusError{w.status, cmp.Or(strings.TrimSpace(w.String()), http.StatusText(w.status))}
	}
	if out != nil {
		if err := json.Unmarshal(w.Bytes(), out); err != nil {
			return "", fmt.Errorf("decode the response to %s %s: %w", req.method, req.path, err)
		}
	}
	return index, nil
}

// leaderless reports whether the datacenter is known to have no leader. It fails if no server
// can be reached.
func (c client) leaderless(ctx context.Context) (bool, error) {
	var address string
	_, err := c.do(ctx, call{method: http.MethodGet, path: "/v1/status/leader"}, &address)
	if statusOf(err) == http.StatusForbidden {
		return false, nil
	}
	return err == nil && address == "", err
}
