// Package steps takes the steps of a scenario or an audit, and checks the expectations that they state. It knows no
// model; package stepwise adds those.
//
//   - driver.go: a step and its expectations; validate.go: the errors in a step; variables.go: {{name}}.
//   - http.go, line.go: requests. acts.go: what an operator does; targets.go: to whom; files.go: the agents' configuration files.
//   - shell.go: a step as a line for the shell.
package steps

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"tribune/scenarios/cluster"
	"tribune/scenarios/model/dnsmodel"
	"tribune/scenarios/model/jsondiff"
	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/dnsclient"
	"tribune/sim"
	"tribune/sim/trace"
)

// The values of Step.At and Step.Cut, besides the names of agents.
const (
	Leader   = "leader" // the default
	Follower = "follower"
	Servers  = "servers"  // for acts: those of all datacenters
	All      = "all"      // for reads: every agent, in every way
	Lost     = "response" // for Cut: the servers' response to the agent that forwards the request
	// LostAtLeader, for Cut, is the leader's response, however many agents have forwarded the request.
	LostAtLeader = "leader-response"
)

// ServerPort is the port of raft and RPC.
const ServerPort = 8300

// LosesResponse reports whether a step's response is lost on one of its hops.
func LosesResponse(s spec.Step) bool { return s.Cut == Lost || s.Cut == LostAtLeader }

// NoToken is the Step.Token of a request without one. The default is the management token.
const NoToken = "none"

// A Driver takes steps. Its methods run outside any machine, so that they see true time and can restart agents.
type Driver struct {
	*cluster.Cluster
	Monitor *cluster.Monitor
	Saved   map[string]Response // by Step.Save
	// Requests is the number of requests that have got a response.
	Requests int
	// Started is when the last act started a process.
	Started time.Duration
	// Interrupt takes the restarts in the middle of an act. The default is Take.
	Interrupt func(spec.Step) error
	// UnknownIDs makes each field of a refused request's response an ID that no object has, in place of an error.
	UnknownIDs bool

	node    *sim.Node
	conns   map[string]*Conn             // by agent
	files   map[string]map[string]string // by agent and name
	stopped map[string]string            // by agent: its role when it was stopped
	cuts    map[string]func()            // by agent: heals its links
	serial  int
	tokens  map[string]string // by agent and kind: the accessor of the token that an act has set
	key     string            // for gossip

	diskLimits []func() // each frees a disk that an act has filled
}

// New returns a driver that sends its requests from a node, which must be running by then.
func New(c *cluster.Cluster, m *cluster.Monitor, node *sim.Node) *Driver {
	d := &Driver{
		Cluster: c, Monitor: m, Saved: map[string]Response{}, node: node, conns: map[string]*Conn{},
		files: map[string]map[string]string{}, stopped: map[string]string{}, cuts: map[string]func(){},
		tokens: map[string]string{}, key: gossipKey(0),
	}
	d.Interrupt = d.Take
	return d
}

// Names returns the names of all agents.
func (d *Driver) Names() []string { return slices.Concat(d.Plan.MemberNames(), d.Plan.RemoteServers()) }

// Take takes a step with http, dns, do or wait, whose variables are expanded.
func (d *Driver) Take(s spec.Step) error {
	switch {
	case s.Do != "":
		return acts()[s.Do].do(d, s)
	case s.DNS != "":
		return d.Eventually(s.Within.Duration, func() error { return d.lookUp(s) })
	case s.HTTP != "":
		return d.Eventually(s.Within.Duration, func() error { return d.Send(s).Meets(s) })
	}
	time.Sleep(s.Wait.Duration)
	return nil
}

// Eventually repeats a check until it passes. It returns the error of the attempt at the end of the limit.
func (d *Driver) Eventually(limit time.Duration, check func() error) error {
	deadline := d.World.Now() + limit
	for pause := 2 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		isLast := d.World.Now() >= deadline
		if err := check(); err == nil || isLast {
			return err
		}
		time.Sleep(min(pause, deadline-d.World.Now()))
	}
}

// Meets returns an error unless the response has the status and the content that a step wants.
func (r Response) Meets(s spec.Step) error {
	if want := cmp.Or(s.Status, http.StatusOK); r.Status != want {
		return mismatch.Got("%v", r).Want("status %d", want)
	}
	if s.Want == "" {
		return nil
	}
	got, gotJSON := jsondiff.Parse(r.Body)
	if want, wantsJSON := jsondiff.Parse([]byte(s.Want)); gotJSON && wantsJSON {
		jsondiff.Keep(got, want)
		return jsondiff.Compare(got, want)
	}
	if !bytes.Contains(r.Body, []byte(s.Want)) {
		return mismatch.Got("%v", r).Want("a body with %q", s.Want)
	}
	return nil
}

// Ask sends the question of a step from the machine of its agent, which has these settings.
func (d *Driver) Ask(s spec.Step, settings dnsmodel.Settings) (q dnsmodel.Question, response []byte, err error) {
	if q, err = dnsmodel.ParseQuestion(s.DNS, settings); err != nil {
		return q, nil, err
	}
	n := d.World.Node(d.Resolve(s.At))
	if !n.Do(func() { response, err = dnsclient.Exchange(n.Host().Network(), q, settings) }) {
		err = mismatch.Got("%s is down", n.Name()).Want("an answer")
	}
	d.Requests++
	d.World.Recordf(trace.Op, d.node.Name(), n.Name(), "DNS %s returns %d bytes: %v", s.DNS, len(response), err)
	return q, response, err
}

// lookUp requires an answer with the words in Step.Want. Its text is the response code, followed by the records.
func (d *Driver) lookUp(s spec.Step) error {
	_, response, err := d.Ask(s, dnsmodel.DefaultSettings())
	var m dns.Msg
	if err = cmp.Or(err, m.Unpack(response)); err != nil {
		return err
	}
	text := dns.RcodeToString[m.Rcode]
	for _, record := range m.Answer {
		text += " " + strings.Join(strings.Fields(record.String()), " ")
	}
	if want := cmp.Or(s.Want, "NOERROR"); !strings.Contains(" "+text+" ", " "+want+" ") {
		return mismatch.Got("%s", jsondiff.Abbreviate(text)).Want("an answer with %q", want)
	}
	return nil
}

// Explain describes the failure of a step in three lines, after its number. A mismatch provides the last two; for
// other errors the last one is the requirement.
func Explain(number int, s spec.Step, err error, requirement string) string {
	got, want := err.Error(), requirement
	if m, found := errors.AsType[*mismatch.Error](err); found {
		got, want = m.Got, m.Want
	}
	sent := Describe(s)
	if _, found := errors.AsType[missingField](err); found {
		sent = "nothing; the step is " + sent
	}
	if s.Within.Duration > 0 {
		want += fmt.Sprintf(", within %v", s.Within)
	}
	return fmt.Sprintf("step %d\nsent: %s\ngot:  %s\nwant: %s", number, sent, oneLine(got), oneLine(want))
}
