package local

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sort"
	"time"

	"tribune/impl/config"
	"tribune/scenarios/cluster"
	"tribune/scenarios/model/dnsmodel"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/dnsclient"
	"tribune/sim/trace"
)

const (
	questionsPerZone = 75
	// followerLag bounds how far a follower is behind in a calm cluster, once it has had catchUpTime after a fault.
	followerLag = 500 * time.Millisecond
	catchUpTime = 15 * time.Second

	unknownSecret = "dead0000-0000-4000-8000-000000000000"
	lostSecret    = "?" // the outcome of setting the token is unknown
)

// A Resolver writes one zone after the other to the catalog, and checks an agent's answers about it against the model.
// Each process of the agent gets other settings. With ACLs, a part of the questions meets a dns token with few rights.
type Resolver struct {
	client
	number     int               // of the agent
	settings   dnsmodel.Settings // of its latest process
	settingsOf int               // that process, as counted by sim.Node.Starts
	secret     string            // its dns token
	servers    map[string]string

	zones   int // how many were begun
	zone    *dnsmodel.Zone
	acked   []time.Duration  // when each write of the zone was acknowledged
	asked   int              // the number of questions since then
	token   dnsmodel.Token   // the meaning of secret
	garbage []request        // remove what the zone has created
	lost    []dnsmodel.Token // set by requests without a response, which may take effect even after a later one
}

type request struct {
	method, path string
	body         []byte
}

// NewResolver returns a resolver for the client agent with an index. That agent must not have started.
func NewResolver(env *base.Env, name string, index int) *Resolver {
	agent := env.Plan.AgentNames()[index]
	r := &Resolver{
		client: client{Env: env, name: name, agent: env.World.Node(agent), rng: env.World.Stream("resolver " + name)},
		number: index + 1, servers: map[string]string{},
	}
	for i, server := range env.Plan.ServerNames() {
		r.servers[server] = cluster.Address(0, i+1)[0].String()
	}
	rng := env.World.Stream("DNS settings " + agent)
	env.Machines.ByAgent[agent].Configure = func(c *config.Config) { r.configure(rng, c) }
	return r
}

// configure chooses the settings of a new process.
func (r *Resolver) configure(rng *rand.Rand, c *config.Config) {
	s, scenario := dnsmodel.NewSettings(rng, r.number), r.Plan.Scenario
	if scenario.Agent.Encryption != "" && s.Domain != "consul." {
		s.Domain, s.AltDomain = s.AltDomain, s.Domain // the domain is part of the names in certificates
	}
	// The workload of services needs all addresses of a service, and answers within max_stale.
	if s.ARecordLimit > 0 {
		s.ARecordLimit = max(s.ARecordLimit, len(r.Machines.Groups[0]))
	}
	s.AllowStale = s.AllowStale || scenario.Workload.MaxStale.Duration > 0
	r.settings, r.settingsOf = s, r.agent.Starts()

	if err := c.Merge(s.File(), true); err != nil {
		panic(err) // ends the agent's process, which the run reports
	}
}

// Step sends the next write of the zone, if one is left, and asks a question.
func (r *Resolver) Step() error {
	r.catchUp()
	if r.zone == nil || r.asked == questionsPerZone {
		if !r.setToken("", dnsmodel.Token{}) {
			return nil
		}
		r.nextZone()
	}
	if len(r.acked) < len(r.zone.Writes) {
		if ok, err := r.write(r.zone.Writes[len(r.acked)]); !ok {
			return err
		}
	} else {
		r.asked++
		r.varyToken()
	}
	if r.secret == lostSecret && !r.setToken("", dnsmodel.Token{}) {
		return nil
	}
	return r.ask()
}

// Finish is a step that takes the agent's dns token back. It returns "" when that is done, and otherwise what it
// waits for.
func (r *Resolver) Finish() (waitsFor string, err error) {
	if r.catchUp(); !r.setToken("", dnsmodel.Token{}) {
		return "the removal of its dns token", nil
	}
	return "", nil
}

func (r *Resolver) catchUp() {
	if r.restarted() {
		r.secret, r.token, r.lost = "", dnsmodel.Token{}, nil // tokens are not persisted
	}
}

// nextZone begins a zone. What it fails to remove of the last one does no harm.
func (r *Resolver) nextZone() {
	for _, g := range r.garbage {
		if r.send(g.method, g.path, g.body).status != http.StatusOK {
			break
		}
	}
	r.zone, r.acked, r.asked, r.garbage = dnsmodel.NewZone(r.rng, base.ExternalPrefix, r.number, r.zones), nil, 0, nil
	r.zones++
	for _, name := range r.zone.Nodes {
		r.garbage = append(r.garbage, request{http.MethodPut, "/v1/catalog/deregister", fmt.Appendf(nil, `{"Node": %q}`, name)})
	}
}

// write sends a write, and reports whether it is acknowledged.
func (r *Resolver) write(w dnsmodel.Write) (bool, error) {
	method, path, body := w.Request()
	call := r.World.Now()
	resp := r.send(method, path, body)
	var created struct{ ID string }
	switch {
	case resp.decode(&created) && created.ID != "":
		r.garbage = append(r.garbage, request{http.MethodDelete, path + "/" + created.ID, nil})
	case resp.status == http.StatusOK, bytes.Contains(resp.body, []byte("aliases an existing query")):
	case r.calmSince(call):
		return false, fmt.Errorf("%s %s %s returned %v, want status 200", method, path, body, resp)
	default:
		time.Sleep(pollInterval)
		return false, nil
	}
	r.acked = append(r.acked, r.World.Now())
	return true, nil
}

// varyToken gives the agent a token with few rights for the second half of the questions about a zone, and an unknown
// one for the last few. If that fails, the questions meet the previous token.
func (r *Resolver) varyToken() {
	if r.AdminSecret == "" || len(r.Plan.Scenario.Datacenters) > 0 { // the WAN workload relies on this agent's DNS
		return
	}
	if r.agent.Name() == r.Plan.Scenario.AgentWithoutACLs() { // its tokens cannot be set through the API
		return
	}
	switch r.asked {
	case questionsPerZone / 2:
		rules := r.zone.NewRules(r.rng)
		name := fmt.Sprintf("dns-%d-%d", r.number, r.zones)
		var policy struct{ ID string }
		var token struct{ AccessorID, SecretID string }
		if !r.create("policy", struct{ Name, Rules string }{name, rules.String()}, &policy) {
			return
		}
		r.garbage = append(r.garbage, request{http.MethodDelete, r.asAdmin("/v1/acl/policy/" + policy.ID), nil})
		if r.create("token", struct{ Policies []struct{ ID string } }{[]struct{ ID string }{policy}}, &token) {
			r.garbage = append(r.garbage, request{http.MethodDelete, r.asAdmin("/v1/acl/token/" + token.AccessorID), nil})
			r.setToken(token.SecretID, dnsmodel.Token{Rules: rules})
		}
	case questionsPerZone - 4:
		r.setToken(unknownSecret, dnsmodel.Token{Unknown: true})
	}
}

func (r *Resolver) asAdmin(path string) string { return path + "?token=" + r.AdminSecret }

// create creates an ACL object, and reports whether it has decoded the result.
func (r *Resolver) create(kind string, object, result any) bool {
	body, err := json.Marshal(object)
	return err == nil && r.send(http.MethodPut, r.asAdmin("/v1/acl/"+kind), body).decode(result)
}

// setToken sets the agent's dns token, and reports whether it has succeeded.
func (r *Resolver) setToken(secret string, t dnsmodel.Token) bool {
	if secret == r.secret && r.lost == nil {
		return true
	}
	resp := r.send(http.MethodPut, r.asAdmin("/v1/agent/token/dns"), fmt.Appendf(nil, `{"Token": %q}`, secret))
	if resp.status != http.StatusOK {
		if r.secret = lostSecret; resp.status == 0 && !resp.unsent {
			r.lost = append(r.lost, t)
		}
		time.Sleep(pollInterval)
		return false
	}
	r.secret, r.token = secret, t
	return true
}

// ask asks a random question, and checks the response.
func (r *Resolver) ask() error {
	if r.settingsOf != r.life { // the process has started in this instant, and has no settings yet
		return nil
	}
	settings, call := r.settings, r.World.Now()
	q := r.zone.NewQuestion(r.rng, settings)
	var response []byte
	var err error
	if !r.do(func() { response, err = dnsclient.Exchange(r.agent.Host().Network(), q, settings) }) {
		return nil
	}
	calm, faults := r.calmSince(call), r.FaultLog().Faults
	r.World.Recordf(trace.Op, r.name, r.agent.Name(), "DNS %v returns %d bytes: %v", q, len(response), err)
	if err == nil {
		c := dnsmodel.Conditions{
			Settings: settings, Token: r.token, Writes: r.zone.Writes[:len(r.acked)], Known: r.known(call),
			Servers: r.servers, ServersHealthy: calm && len(faults) == 0, Disturbed: !calm,
		}
		err = c.Check(q, response)
		for _, c.Token = range r.lost {
			if c.Check(q, response) == nil {
				return nil
			}
		}
	} else if !calm {
		return nil
	}
	if err != nil {
		return fmt.Errorf("%v: %w. The settings are %s, and the token is %+v", q, err, settings.File(), r.token)
	}
	return nil
}

// known returns how many writes of the zone the answer to a question that was sent at call must reflect.
func (r *Resolver) known(call time.Duration) int {
	faults := r.FaultLog().Faults
	leaseHolds := base.HasTimingGuarantees(r.Plan.Scenario) && r.FaultLog().LeasesHold()
	var age time.Duration
	switch stale := r.settings.AllowStale; {
	case !stale && (r.Plan.Scenario.ConfirmsDefaultReads() || r.calmSince(call)):
	case !stale && leaseHolds:
		age = 2 * r.Plan.Scenario.Checks.Lag.Duration
	case stale && r.calmSince(call) && (len(faults) == 0 || r.calmSince(call-catchUpTime)):
		age = followerLag
	default:
		return 0
	}
	return sort.Search(len(r.acked), func(i int) bool { return r.acked[i] > call-age })
}
