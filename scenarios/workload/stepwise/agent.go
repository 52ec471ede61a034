package stepwise

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/scenarios/cluster"
	"tribune/scenarios/cluster/release"
	"tribune/scenarios/model/aclmodel"
	"tribune/scenarios/model/agentmodel"
	"tribune/scenarios/model/dnsmodel"
	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/steps"
)

// modelled is the client agent that has models.
const modelled = "a1"

// Its configuration files that the models read.
const (
	servicesFile = "services.json"
	watchesFile  = "watches.json"
	dnsFile      = "dns.json"
	settingsFile = "settings.hcl"
)

// zonePrefix begins the names of the nodes in the model of DNS.
const zonePrefix = "ext-dns"

// agentModel has the models of a client agent.
type agentModel struct {
	*agentmodel.Agent
	dns       dnsmodel.Conditions
	snapshots map[string][]dnsmodel.Write // dns.Writes, by the snapshot that has them
	handlers  map[string]*handler         // by name
	started   string                      // settingsFile at the start of the process
}

func newAgentModel() *agentModel {
	return &agentModel{
		Agent: agentmodel.NewAgent(), snapshots: map[string][]dnsmodel.Write{},
		dns: dnsmodel.Conditions{Settings: dnsmodel.DefaultSettings(), ServersHealthy: true, Servers: map[string]string{}},
	}
}

// sendToAgent is like send, for a request that the model of the servers does not describe.
func (r *Run) sendToAgent(s spec.Step) (response steps.Response, isModelled bool, err error) {
	a := r.agent
	if a == nil || s.Token != "" {
		return r.Send(s), false, nil
	}
	line := steps.LineOf(s)
	method, target := line.Method, line.Target()
	switch {
	case s.At == modelled && method == http.MethodGet && a.Read(target) != nil:
		err = r.compareAgent(func() error {
			response = r.Send(s)
			return a.Read(target)(response.Status, response.Body)
		})
		return response, true, err
	case s.At == modelled && method == http.MethodPut && a.Interpret(target, []byte(s.Body)).Status != 0:
		if err := r.avoidDeadlines(); err != nil {
			return response, true, err
		}
		c, call := a.Interpret(target, []byte(s.Body)), r.World.Now()
		response = r.Send(s)
		a.Commit(c, call, r.World.Now())
		return response, true, breaks(invariant.ModelOfAgent, response.Meets(spec.Step{Status: c.Status}))
	}
	response = r.Send(s)
	writes, status := dnsmodel.Append(a.dns.Writes, zonePrefix, s.HTTP, s.Body)
	switch {
	case status != 0:
		a.dns.Writes = writes
		r.noteEarlierRelease()
		return response, true, breaks(invariant.ModelOfDNS, response.Meets(spec.Step{Status: status}))
	case restores(s) && response.Status == http.StatusOK:
		a.dns.Writes = a.snapshots[s.Body]
	}
	return response, false, nil
}

// avoidDeadlines waits until no service is about to be removed and no TTL is about to expire, since the order of that
// and the next step would be unknown.
func (r *Run) avoidDeadlines() error {
	const margin, stepTime = 50 * time.Millisecond, 2 * time.Second
	if err := r.advanceAgent(); err != nil {
		return err
	}
	for r.agent.Removing(r.World.Now(), r.World.Now()+stepTime) {
		time.Sleep(time.Second)
		if err := r.advanceAgent(); err != nil {
			return err
		}
		time.Sleep(r.settleTime()) // for the handlers of a removal
	}
	for _, at := range slices.Sorted(slices.Values(r.agent.Deadlines())) {
		if left := at - r.World.Now(); left < steps.Downtime+margin {
			time.Sleep(left + margin)
		}
	}
	r.stopWatchersOfRemoved()
	return r.advanceAgent()
}

// advanceAgent gives the model the probes and the time that have passed.
func (r *Run) advanceAgent() (err error) {
	r.agent.MayBeEarlier = !r.AllUpgraded([]string{modelled})
	for _, p := range r.outside.Probes {
		err = cmp.Or(err, r.agent.Probed(p))
	}
	r.outside.Probes = nil
	return breaks(invariant.ModelOfAgent, cmp.Or(err, r.agent.Advance(r.World.Now(), witness{r.Process(modelled)})))
}

// witness implements agentmodel.Witness. It reads the agent's memory, so that no time passes.
type witness struct{ agent release.Agent } // nil if it is down

func (w witness) HasService(id string) bool {
	isIt := func(s api.AgentService) bool { return strings.EqualFold(s.ID, id) }
	return w.agent == nil || slices.ContainsFunc(w.agent.Local().Services(), isIt)
}

func (w witness) IsCritical(checkID string) bool {
	isIt := func(c api.HealthCheck) bool {
		return strings.EqualFold(c.CheckID, checkID) && c.Status == api.HealthCritical
	}
	return w.agent != nil && slices.ContainsFunc(w.agent.Local().Checks(), isIt)
}

// compareAgent repeats a comparison with the model for as long as the result of a check may be on its way.
func (r *Run) compareAgent(compare func() error) error {
	if r.agent.ReadsCatalog() {
		return r.compareWithin(r.wakeTime(), compare)
	}
	return r.compareWithin(r.settleTime(), compare)
}

func (r *Run) compareWithin(limit time.Duration, compare func() error) (wrongProbe error) {
	err := r.Eventually(limit, func() error {
		if wrongProbe = r.advanceAgent(); wrongProbe != nil {
			return nil
		}
		return compare()
	})
	return breaks(invariant.ModelOfAgent, cmp.Or(wrongProbe, err))
}

func (r *Run) serve(s spec.Step) error {
	if r.agent != nil {
		r.agent.Serve(s.Serve, s.Answer, r.World.Now())
	}
	return r.outside.Serve(s.Serve, s.Answer)
}

// actOnAgent takes an act whose target is the modelled agent.
func (r *Run) actOnAgent(s spec.Step) error {
	if err := inOrder(r.checkHandlers, r.avoidDeadlines); err != nil {
		return err
	}
	if s.Do == steps.Power && r.AllUpgraded([]string{modelled}) { // releases up to 0.12.0 do not notice a reboot
		if err := r.checkHandlers(); err != nil { // for the runs during avoidDeadlines
			return err
		}
		r.expectHandlers()
	}
	a, call := r.agent, r.World.Now()
	err := r.Take(s)
	switch {
	case err != nil || s.Status > http.StatusOK:
		return err
	case s.Do == steps.Jump:
		a.Offset += s.By.Duration
	case s.Do == steps.DNSToken:
		a.dns.Token.Rules, _ = aclmodel.Parse(s.Body)
	case s.Do == steps.Reload, restarts(s):
		if err := r.configureModels(restarts(s)); err != nil {
			return fmt.Errorf("the models cannot read the configuration: %w", err)
		}
		if restarts(s) {
			a.MayBeEarlier = !r.AllUpgraded([]string{modelled})
			a.Restart(r.Started)
		} else {
			a.Reload(call, r.World.Now())
		}
		return r.checkSettings()
	}
	return nil
}

// configureModels gives the models the files that the agent has loaded.
func (r *Run) configureModels(restarted bool) error {
	a, settings, dns := r.agent, r.File(modelled, settingsFile), dnsmodel.DefaultSettings()
	err := json.Unmarshal([]byte(cmp.Or(r.File(modelled, dnsFile), "{}")), &dns)
	if restarted {
		a.started = settings
	} else {
		dns.Domain, dns.AltDomain = a.dns.Settings.Domain, a.dns.Settings.AltDomain
	}
	a.dns.Settings = dns
	return cmp.Or(err, r.configureHandlers(),
		a.Configure(r.File(modelled, servicesFile), strings.Contains(settings, discardOutput), r.World.Now()))
}

// checkAgent compares the agent, and its node in the catalog, with the model after a step. It follows the checks until
// their thresholds are reached.
func (r *Run) checkAgent(s spec.Step) error {
	line := steps.LineOf(s)
	if r.agent == nil || s.HTTP != "" && !line.Under("/v1/agent/") && !disrupts(s) {
		return nil
	}
	if restores(s) { // the snapshot may have the node with earlier settings
		if err := r.checkSettings(); err != nil {
			return err
		}
	}
	time.Sleep(r.agent.Settled() - r.World.Now())
	limit := r.settleTime()
	if disrupts(s) || line.Method != http.MethodPut { // only a request makes the agent retry at once
		limit = r.wakeTime()
	}
	for {
		err := inOrder(func() error { return r.compareAgent(r.compareOwnLists) },
			func() error { return r.compareWithin(limit, r.compareCatalog) })
		if err != nil || !r.agent.Counting() {
			return err
		}
		time.Sleep(1500 * time.Millisecond) // less than the interval of any check
	}
}

// fetch decodes the response to a read that must succeed.
func fetch[T any](r *Run, s spec.Step) (v T, err error) {
	response := r.Send(s)
	err = cmp.Or(response.Meets(s), json.Unmarshal(response.Body, &v))
	return v, r.in(s, err)
}

func (r *Run) compareOwnLists() error {
	services, err := fetch[map[string]agentmodel.Service](r, spec.Step{HTTP: "GET /v1/agent/services", At: modelled})
	checks, checksErr := fetch[map[string]agentmodel.Check](r, spec.Step{HTTP: "GET /v1/agent/checks", At: modelled})
	return cmp.Or(err, checksErr, r.compareRegistry("on "+modelled, services, slices.Collect(maps.Values(checks))))
}

func (r *Run) compareCatalog() error {
	node, err := fetch[struct{ Services map[string]agentmodel.Service }](r, get("/v1/catalog/node/"+modelled))
	checks, checksErr := fetch[[]agentmodel.Check](r, get("/v1/health/node/"+modelled))
	return cmp.Or(err, checksErr, r.compareRegistry("in the catalog", node.Services, checks))
}

func (r *Run) compareRegistry(where string, services map[string]agentmodel.Service, checks []agentmodel.Check) error {
	return mismatch.In(r.agent.Compare(agentmodel.Own(services, checks), nil), "then %s", where)
}

func (r *Run) checkDNS(s spec.Step) error {
	if err := r.settle(); err != nil {
		return err
	}
	c := &r.agent.dns
	c.Known = len(c.Writes)
	c.MayDisplace = r.Plan.Scenario.Upgrades()
	r.noteEarlierRelease()
	for i, name := range r.Plan.ServerNames() {
		c.Servers[name] = cluster.Address(0, i+1)[0].String()
	}
	q, response, err := r.Ask(s, c.Settings)
	if err == nil {
		err = c.Check(q, response)
	}
	return breaks(invariant.ModelOfDNS, err)
}

// noteEarlierRelease tells the model of DNS if an earlier release may handle the current step. That is not taken back,
// since an upgrade does not change what the catalog has stored.
func (r *Run) noteEarlierRelease() {
	if !r.AllUpgraded(r.Names()) {
		r.agent.dns.MayBeEarlier = true
	}
}
