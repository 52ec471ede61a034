package audit

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/workload/internal/base"
	"tribune/sim"
	"tribune/sim/trace"
)

const (
	auditTimeout = 15 * time.Second // request timeout; longer than an agent waits in local.State.Flush
	auditPoll    = 500 * time.Millisecond
	// resyncLimit is the longest wait for a task that runs once a minute, jitter included. Such tasks are the
	// leader's repair of the catalog and, with up to 128 agents, anti-entropy.
	resyncLimit = 70 * time.Second
)

// auditor is the client of one audit. After the first failure it sends no more requests and records no further
// failures, so an audit needs no error handling of its own.
type auditor struct {
	*base.Env
	node   *sim.Node
	rng    *rand.Rand
	token  string      // ACL token to send with each request, if any
	header http.Header // extra headers to send with each request
	err    error       // the first failure
}

func (a *auditor) failf(format string, args ...any) {
	if a.err == nil {
		a.err = fmt.Errorf(format, args...)
	}
}

// equal requires two values to format identically, so a nil slice or map equals an empty one.
func (a *auditor) equal(what string, got, want any) {
	if fmt.Sprintf("%+v", got) != fmt.Sprintf("%+v", want) {
		a.failf("%s = %+v, want %+v", what, got, want)
	}
}

// auditResponse is an HTTP response. Its status is 0 if the request was not sent or got no complete response.
type auditResponse struct {
	status int
	header http.Header
	body   []byte
}

// try sends a request such as "GET /v1/kv/a". A body other than nil or a string is sent as JSON.
func (a *auditor) try(agent, request string, body any) (r auditResponse) {
	if a.err != nil {
		return r
	}
	content, err := json.Marshal(body)
	if text, ok := body.(string); ok || body == nil {
		content = []byte(text)
	}
	if err == nil {
		a.node.Do(func() { r, err = a.roundTrip(agent, request, content) })
	}
	if err != nil {
		r = auditResponse{body: []byte(err.Error())}
	}
	a.World.Recordf(trace.Op, a.node.Name(), agent, "%s %.200q returns %d: %.200q", request, content, r.status, r.body)
	return r
}

func (a *auditor) roundTrip(agent, request string, body []byte) (auditResponse, error) {
	method, path, _ := strings.Cut(request, " ")
	r, err := http.NewRequest(method, fmt.Sprintf("http://%s:%d%s", agent, base.HTTPPort, path), bytes.NewReader(body))
	if err != nil {
		return auditResponse{}, err
	}
	maps.Copy(r.Header, a.header)
	if a.token != "" {
		r.Header.Set("X-Consul-Token", a.token)
	}
	transport := &http.Transport{DialContext: a.node.Host().Network().Dial, DisableKeepAlives: true,
		DisableCompression: true}
	response, err := (&http.Client{Transport: transport, Timeout: auditTimeout}).Do(r)
	if err != nil {
		return auditResponse{}, err
	}
	content, err := io.ReadAll(response.Body)
	return auditResponse{response.StatusCode, response.Header, content}, errors.Join(err, response.Body.Close())
}

// expect sends a request, and requires a status.
func (a *auditor) expect(status int, agent, request string, body any) auditResponse {
	r := a.try(agent, request, body)
	if r.status != status {
		a.failf("%s on %s: status = %d (%.200s), want %d", request, agent, r.status, bytes.TrimSpace(r.body), status)
	}
	return r
}

func (a *auditor) put(agent, path string, body any) auditResponse {
	return a.expect(http.StatusOK, agent, "PUT "+path, body)
}

// fetch returns the decoded result of a read that must succeed.
func fetch[T any](a *auditor, agent, path string) T {
	return decode[T](a, a.expect(http.StatusOK, agent, "GET "+path, nil))
}

func decode[T any](a *auditor, r auditResponse) (v T) {
	if err := json.Unmarshal(r.body, &v); err != nil {
		a.failf("decode the response %.200q: %v", r.body, err)
	}
	return v
}

func (a *auditor) sleep(d time.Duration) {
	if a.err == nil {
		time.Sleep(d)
	}
}

// expectation is an event that must happen within a time window.
type expectation struct {
	what             string
	earliest, latest time.Duration
	happened         func() bool
}

// await polls until all pending events have happened or the audit has failed. Their windows are relative to
// start. If an event has a nonzero earliest time, start must not be later than the action that causes it.
func (a *auditor) await(start time.Duration, pending ...expectation) {
	for a.err == nil {
		pending = slices.DeleteFunc(pending, func(e expectation) bool {
			callTime := a.World.Now() - start
			happened := e.happened()
			switch returnTime := a.World.Now() - start; {
			case happened && returnTime < e.earliest:
				a.failf("%s after %v, want at least %v", e.what, returnTime, e.earliest)
			case !happened && callTime > e.latest:
				a.failf("still waiting after %v, want within %v: %s", callTime, e.latest, e.what)
			}
			return happened
		})
		if len(pending) == 0 {
			return
		}
		a.sleep(auditPoll)
	}
}

// within waits for an event that must happen within limit.
func (a *auditor) within(limit time.Duration, what string, happened func() bool) {
	a.await(a.World.Now(), expectation{what, 0, limit, happened})
}

// restart stops an agent by calling stop, starts it again, and waits until it serves a consistent read.
func (a *auditor) restart(agent string, stop func(*sim.Node)) {
	if a.err != nil {
		return
	}
	a.Down(agent, func() { stop(a.World.Node(agent)) })
	time.Sleep(auditPoll)
	a.resume(agent)
}

// resume starts an agent that is down, and waits until it serves a consistent read.
func (a *auditor) resume(agent string) {
	a.Up(agent)
	a.within(auditTimeout, agent+" serves a consistent read", func() bool {
		return a.try(agent, "GET /v1/catalog/nodes?consistent", nil).status == http.StatusOK
	})
}

// transferLeadership transfers the leadership to another server.
func (a *auditor) transferLeadership() {
	former := a.Leader()
	a.expect(http.StatusOK, "s1", "POST /v1/operator/raft/transfer-leader", nil)
	a.sleep(2 * time.Second)
	if a.Leader() == former {
		a.failf("%s is still the leader after a leadership transfer", former)
	}
}
