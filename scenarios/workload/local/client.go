package local

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"

	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/trace"
)

// pollInterval is the pause before a client repeats a request.
const pollInterval = 500 * time.Millisecond

// client sends requests to one process of an agent at a time.
type client struct {
	*base.Env
	name  string
	agent *sim.Node
	rng   *rand.Rand
	life  int // the process that gets requests, as counted by sim.Node.Starts
}

// A response has the status 0 if there was none.
type response struct {
	status int
	body   []byte
	index  uint64 // X-Consul-Index
	unsent bool   // the agent did not get the request
}

func (r response) String() string {
	return fmt.Sprintf("status %d (%.200s)", r.status, bytes.TrimSpace(r.body))
}

// decode decodes a successful response, and reports whether it could.
func (r response) decode(v any) bool {
	return r.status == http.StatusOK && json.Unmarshal(r.body, v) == nil
}

// restarted reports whether the agent has a new process, and if so directs the next requests to it.
func (c *client) restarted() bool {
	last := c.life
	c.life = c.agent.Starts()
	return c.life != last
}

// do runs f in the current process, and reports whether f returned before that process ended.
func (c *client) do(f func()) bool { return c.agent.Starts() == c.life && c.agent.Do(f) }

// send sends a request and waits for the response, without a timeout.
func (c *client) send(method, path string, body []byte) response {
	r, unsent := response{body: []byte("the agent is down")}, true
	transport := c.WithRequestCounter(c.name, roundTripper(func(request *http.Request) (*http.Response, error) {
		conn, err := c.agent.Host().Network().Dial(context.Background(), "tcp", request.Host)
		if err != nil {
			return nil, err
		}
		defer conn.Close()
		unsent = false
		if err := request.Write(conn); err != nil {
			return nil, err
		}
		resp, err := http.ReadResponse(bufio.NewReader(conn), request)
		if err != nil {
			return nil, err
		}
		content, err := io.ReadAll(resp.Body)
		if err = errors.Join(err, resp.Body.Close()); err == nil {
			r = response{status: resp.StatusCode, body: content}
			r.index, _ = strconv.ParseUint(resp.Header.Get("X-Consul-Index"), 10, 64) // 0 if there is none
		}
		return resp, err
	}))
	c.do(func() {
		request, err := http.NewRequest(method, fmt.Sprintf("http://127.0.0.1:%d%s", base.HTTPPort, path), bytes.NewReader(body))
		if err == nil {
			_, err = transport.RoundTrip(request) // which has closed the body
		}
		if err != nil {
			r.body = []byte(err.Error())
		}
	})
	r.unsent = unsent
	c.World.Recordf(trace.Op, c.name, c.agent.Name(), "%s %s %.400s returns %v", method, path, body, r)
	return r
}

type roundTripper func(*http.Request) (*http.Response, error)

// RoundTrip implements http.RoundTripper.
func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// calmSince reports whether the cluster has had to work without errors or delays since t. Audits and the encryption
// workload restart agents without a fault.
func (c *client) calmSince(t time.Duration) bool {
	s := c.Plan.Scenario
	return s.Agent.Encryption == "" && len(s.Workload.Audits) == 0 && c.FaultLog().DatacenterHealthy(0, t)
}
