package apimodel

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/scenarios/model/jsondiff"
)

// Consistency modes of reads.
const (
	Default    = ""
	Consistent = "consistent"
	Stale      = "stale"
)

// Request is a request from a [Generator].
type Request struct {
	request request
	caller  caller
	remote  bool // it is sent to an agent of another datacenter
	mode    string
	index   uint64 // the index parameter of a blocking query
	wait    time.Duration
}

// Blocking returns the read r as a blocking query that waits for an index above the given one.
func (r Request) Blocking(index uint64, wait time.Duration) Request {
	r.index, r.wait = index, wait
	return r
}

// Remote returns r as a request for an agent of another datacenter, and reports whether such an agent can serve it.
func (r Request) Remote() (Request, bool) {
	r.remote = true
	return r, !r.request.encode().local
}

// secret returns the secret of the token that authorizes r in a state: that of a prepared query, or the caller's.
func (r Request) secret(s state) string {
	if e, isQuery := r.request.(queryExecute); isQuery && !e.explain {
		if q, byID := s.findQuery(e.name); q.Token != "" && (!byID || q.Template.Type == "") {
			return q.Token
		}
	}
	return r.caller.secret
}

// Wait returns the wait time of a blocking query, or 0 for other requests.
func (r Request) Wait() time.Duration { return r.wait }

func (r Request) encode() (message, url.URL) {
	m := r.request.encode()
	q := url.Values{}
	maps.Copy(q, m.query)
	if r.mode != Default {
		q.Set(r.mode, "")
	}
	if r.remote {
		q.Set("dc", datacenter)
	}
	if r.wait > 0 {
		q.Set("index", fmt.Sprint(r.index))
		q.Set("wait", r.wait.String())
	}
	return m, url.URL{Path: m.path, RawQuery: q.Encode()}
}

// HTTP returns r as an HTTP request to the agent at address. With ACLs, token must have all permissions; it is sent
// unless r has a token of its own.
func (r Request) HTTP(ctx context.Context, address, token string) (*http.Request, error) {
	m, u := r.encode()
	u.Scheme, u.Host = "http", address
	req, err := http.NewRequestWithContext(ctx, m.method, u.String(), bytes.NewReader(m.body))
	if token = cmp.Or(m.token, r.caller.secret, token); err == nil && token != "" {
		req.Header.Set("X-Consul-Token", token)
	}
	return req, err
}

// String returns the method, the target, the abbreviated body, and the token unless it is the management token.
func (r Request) String() string {
	m, u := r.encode()
	if len(m.body) == 0 {
		return r.caller.sign(m.method + " " + u.String())
	}
	return r.caller.sign(m.method + " " + u.String() + " " + jsondiff.Abbreviate(canonical(m.body)))
}

// Op is a request with its outcome.
type Op struct {
	Request
	Client, Agent string
	Call, Return  time.Duration

	Status    int    // 0: there was no complete response
	Body      []byte // the response body, or the error's text if Status is 0
	Index     uint64 // X-Consul-Index
	Filtered  bool   // X-Consul-Results-Filtered-By-ACLs
	Abandoned bool   // the client was stopped before the response
	Disturbed bool   // it may have failed or been slow, even outside History.Disturbed
}

const filteredHeader = "X-Consul-Results-Filtered-By-ACLs"

// Receive reads the response to o, and closes its body.
func (o *Op) Receive(r *http.Response) error {
	body, err := io.ReadAll(r.Body)
	if err = errors.Join(err, r.Body.Close()); err != nil {
		return err
	}
	o.SetResponse(r.StatusCode, r.Header, body)
	return nil
}

// SetResponse records the response to o.
func (o *Op) SetResponse(status int, h http.Header, body []byte) {
	o.Status, o.Body, o.Filtered = status, body, h.Get(filteredHeader) == "true"
	o.Index, _ = strconv.ParseUint(h.Get("X-Consul-Index"), 10, 64) // 0 if there is none
}

// String describes the client, the agent, the times and the request.
func (o Op) String() string {
	return fmt.Sprintf("%s at %s from %v to %v: %v", o.Client, o.Agent, o.Call, o.Return, o.Request)
}

// Entry is a committed entry of the raft log.
type Entry struct {
	Index     uint64 // for a command, the index as the API reports it
	Term      uint64
	Command   []byte        // nil for raft's own entries
	Committed time.Duration // a time by which it was committed

	// Restored is set if the entry completes a restore. It is the index of the restored state, or 0 for a snapshot
	// from another cluster, which has none of the model's objects.
	Restored *uint64
}

// Span is a period of true time, that is, the simulation's time and not that of a server's clock.
type Span struct{ From, To time.Duration }

// Clocks bounds the errors of the servers' clocks.
type Clocks struct {
	Epoch            time.Time     // the true wall-clock time at time 0
	Offset           time.Duration // bound on the error of a wall clock
	Slowest, Fastest float64       // bounds on the rate of a clock; 1 is exact
}

// minElapsed returns the minimum true time that passes while a server measures d.
func (c Clocks) minElapsed(d time.Duration) time.Duration {
	return time.Duration(float64(d)/c.Fastest) - time.Millisecond // the margin allows for rounding
}

// maxElapsed returns the maximum true time that passes while a server measures d.
func (c Clocks) maxElapsed(d time.Duration) time.Duration {
	return time.Duration(float64(d) / c.Slowest)
}

// ACLSettings are the agents' settings of access control.
type ACLSettings struct {
	DefaultAllow  bool          // the default policy
	KeyListPolicy bool          // listing keys needs key:list
	TokenTTL      time.Duration // how long agents cache permissions
}

// History records the operations of one [Generator], with the log and the faults of the run.
type History struct {
	Ops    []Op
	Log    []Entry // the complete log, starting with its first entry
	End    time.Duration
	Clocks Clocks

	ACL ACLSettings
	// EmptyForms says that all agents run the current release, so that empty values must have the forms in empty.go.
	EmptyForms bool
	// ConfirmsDefaultReads says that default reads that do not block must be linearizable even while disturbed.
	ConfirmsDefaultReads bool

	// Disturbed are the periods in which requests may fail or be slow, and reads under a leader's lease may be stale.
	Disturbed []Span
	// Stalled are the disturbed periods in which a leader may also apply entries late, or shut down.
	Stalled []Span
}

// A Property is a kind of guarantee that [History.Check] checks.
type Property int

// The properties.
const (
	Responses Property = iota // responses are those of the model, and linearizable where the API guarantees it
	Blocking                  // blocking queries return neither early nor late
	Expiry                    // sessions expire on time; no lock-delay ends early; no token is deleted early
	Available                 // without faults, every request gets a response
)

// Violation describes a violated property.
type Violation struct {
	Property Property
	Err      error
}

type checker struct {
	History
	versions   []version
	ops        []*observation
	violations []Violation
	handle     *codec.MsgpackHandle
	lookBack   int // how many earlier versions indexMismatch examines at most
}

func newChecker(h History) *checker {
	return &checker{History: h, handle: &codec.MsgpackHandle{WriteExt: true}, lookBack: math.MaxInt}
}

// Check returns the first violation of each property; it skips the timing checks if Responses is violated. An error
// means that a part of the history could not be checked.
func (h History) Check() ([]Violation, error) {
	c := newChecker(h)
	c.addElections()
	for _, o := range h.Ops {
		c.ops = append(c.ops, c.observe(o, !o.Disturbed && c.faultFree(o.Call, o.Return)))
	}
	if err := c.replay(); err != nil {
		return nil, err
	}
	err := c.checkOrder()
	if !slices.ContainsFunc(c.violations, func(v Violation) bool { return v.Property == Responses }) {
		c.checkTimes() // the timing checks rely on the model's versions, which are valid only if all responses match
	}
	return c.violations, err
}

// earliestClock returns the earliest time that a server's clock can show at a true time.
func (c *checker) earliestClock(t time.Duration) time.Time {
	return c.Clocks.Epoch.Add(t - c.Clocks.Offset)
}

func (c *checker) violate(p Property, format string, args ...any) {
	c.report(p, fmt.Errorf(format, args...))
}

// report keeps the first violation of each property.
func (c *checker) report(p Property, err error) {
	if !slices.ContainsFunc(c.violations, func(v Violation) bool { return v.Property == p }) {
		c.violations = append(c.violations, Violation{p, err})
	}
}

// addElections marks the time around each change of term in the log as disturbed and stalled, like a fault.
func (c *checker) addElections() {
	const before, after = 15 * time.Second, 5 * time.Second
	var elections []Span
	for i, e := range c.Log {
		if i > 0 && e.Term != c.Log[i-1].Term {
			elections = append(elections, Span{e.Committed - before, e.Committed + after})
		}
	}
	c.Disturbed, c.Stalled = slices.Concat(c.Disturbed, elections), slices.Concat(c.Stalled, elections)
}

func overlaps(spans []Span, from, to time.Duration) bool {
	return slices.ContainsFunc(spans, func(s Span) bool { return s.From <= to && from <= s.To })
}

// faultFree reports whether nothing disturbed the cluster in a period.
func (c *checker) faultFree(from, to time.Duration) bool { return !overlaps(c.Disturbed, from, to) }

// faultFreeFor returns the end of the first fault-free period of length d after a time, if the history has one.
func (c *checker) faultFreeFor(earliest, d time.Duration) (end time.Duration, found bool) {
	starts := []time.Duration{earliest}
	for _, s := range c.Disturbed {
		if s.To >= earliest && s.To < c.End {
			starts = append(starts, s.To+1)
		}
	}
	slices.Sort(starts)
	for _, start := range starts {
		if start+d <= c.End && c.faultFree(start, start+d) {
			return start + d, true
		}
	}
	return 0, false
}
