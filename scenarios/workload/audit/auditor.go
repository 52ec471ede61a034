package audit

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/steps"
	"tribune/sim"
)

const (
	auditTimeout = 15 * time.Second // for a restart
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
	driver *steps.Driver
	err    error // the first failure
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

// try sends a request such as "GET /v1/kv/a". A body other than nil or a string is sent as JSON.
func (a *auditor) try(agent, request string, body any) (r steps.Response) {
	if a.err != nil {
		return r
	}
	content, err := json.Marshal(body)
	if text, ok := body.(string); ok || body == nil {
		content = []byte(text)
	}
	if err != nil {
		return steps.Response{Body: []byte(err.Error())}
	}
	conn := a.driver.NewConn(agent) // an audit may send several requests at once
	defer conn.Close()
	return conn.Send(spec.Step{HTTP: request, Body: string(content)})
}

// expect sends a request, and requires a status.
func (a *auditor) expect(status int, agent, request string, body any) steps.Response {
	r := a.try(agent, request, body)
	if r.Status != status {
		a.failf("%s at %s: %v, want status %d", request, agent, r, status)
	}
	return r
}

func (a *auditor) put(agent, path string, body any) steps.Response {
	return a.expect(http.StatusOK, agent, "PUT "+path, body)
}

// fetch returns the decoded result of a read that must succeed.
func fetch[T any](a *auditor, agent, path string) T {
	return decode[T](a, a.expect(http.StatusOK, agent, "GET "+path, nil))
}

func decode[T any](a *auditor, r steps.Response) (v T) {
	if err := json.Unmarshal(r.Body, &v); err != nil {
		a.failf("decode the response %.200q: %v", r.Body, err)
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
	a.Cluster.Down(agent, func() { stop(a.World.Node(agent)) })
	time.Sleep(auditPoll)
	a.Cluster.Up(agent)
	a.within(auditTimeout, agent+" serves a consistent read", func() bool {
		return a.try(agent, "GET /v1/catalog/nodes?consistent", nil).Status == http.StatusOK
	})
}
