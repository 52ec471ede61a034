package ui

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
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

// response is the http.ResponseWriter of a call.
type response struct {
	header  http.Header
	status  int
	result  io.Writer    // gets the body, unless that is the text of an error
	message bytes.Buffer // the text of an error
}

func (r *response) Header() http.Header    { return r.header }
func (r *response) WriteHeader(status int) { r.status = status }

func (r *response) Write(b []byte) (int, error) {
	if r.failed() {
		return r.message.Write(b)
	}
	return r.result.Write(b)
}

// failed reports whether the response is an error, which the API sends as text. A JSON body is a result whatever
// the status, for example for an unhealthy raft group or a transaction that was rolled back.
func (r *response) failed() bool {
	return r.status != http.StatusOK && r.header.Get("Content-Type") != "application/json"
}

// do makes a call and decodes the response into out, which is a pointer, a decodeFunc, or nil to discard the response.
// It returns the index for a blocking query, if the response has one. The 404 response for a missing key also has
// an index.
func (c client) do(ctx context.Context, req call, out any) (index string, err error) {
	switch out := out.(type) {
	case nil:
		return c.send(ctx, req, io.Discard)
	case decodeFunc:
		return c.sendAndDecode(ctx, req, out)
	}
	var body bytes.Buffer
	if index, err = c.send(ctx, req, &body); err != nil {
		return index, err
	}
	if err := json.Unmarshal(body.Bytes(), out); err != nil {
		return "", req.decodeError(err)
	}
	return index, nil
}

// sendAndDecode makes a call, and decodes the response while the API writes it.
func (c client) sendAndDecode(ctx context.Context, req call, decode decodeFunc) (index string, err error) {
	r, w := io.Pipe()
	defer r.Close() // releases the API's handler even if decode panics

	// The handler does not look at the context while it writes, and a long list may take seconds.
	stop := context.AfterFunc(ctx, func() { w.CloseWithError(ctx.Err()) })
	defer stop()

	var handler sync.WaitGroup
	var sendErr error
	handler.Go(func() {
		defer w.Close()
		index, sendErr = c.send(ctx, req, w)
	})
	decodeErr := decode(json.NewDecoder(r))
	r.Close() // the handler may have more to write
	handler.Wait()

	if sendErr != nil { // then there was nothing to decode, or only a part
		return index, sendErr
	}
	if decodeErr != nil {
		return "", req.decodeError(decodeErr)
	}
	return index, nil
}

func (c call) decodeError(err error) error {
	return fmt.Errorf("decode the response to %s %s: %w", c.method, c.path, err)
}

// send makes a call, and writes the body of the response to result, unless it returns that as an error.
func (c client) send(ctx context.Context, req call, result io.Writer) (index string, err error) {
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
	w := &response{header: http.Header{}, status: http.StatusOK, result: result}
	c.handler.ServeHTTP(w, r)

	index = w.header.Get("X-Consul-Index")
	if w.failed() {
		return index, &statusError{w.status, cmp.Or(strings.TrimSpace(w.message.String()), http.StatusText(w.status))}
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
