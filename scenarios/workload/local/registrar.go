package local

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/server"
	"tribune/scenarios/cluster"
	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/model/agentmodel"
	"tribune/scenarios/spec/faults"
	"tribune/scenarios/workload/base"
	"tribune/sim/nemesis"
)

// The times within which the catalog follows an agent in a calm cluster (docs/agent/services.md, Anti-entropy).
const (
	retryLimit    = 18 * time.Second // after a failed sync
	fullSyncLimit = 70 * time.Second // whatever went wrong, with up to smallPool members
	outputLimit   = 9 * time.Second  // for an output alone, with the check_update_interval of package machine
	smallPool     = 128
)

// restart is the value of Registrar.last after a restart.
const restart = "a restart"

// A Registrar changes the services, checks and maintenance modes of an agent at random. It compares the agent with
// the model after each change and restart, and requires that the catalog follows in time.
type Registrar struct {
	client
	// NodeChecks allows checks and the maintenance mode of the node, which change the health of all its services.
	NodeChecks bool
	// Audited says that nothing disturbs the cluster but restarts of this agent between the calls of methods.
	Audited bool
	// PowerFailed tells of a power failure that is not in the log of faults.
	PowerFailed bool

	generator           agentmodel.Generator
	model               *agentmodel.Model
	last                string        // the last change or restart
	lastAt              time.Duration // when it began
	observed            time.Duration // when the agent last matched the model
	followed            bool          // the catalog has matched since the last change or restart
	limit               time.Duration // the calm time after which it must
	lag                 error         // how the catalog differed when it was last read
	lagIndex, committed uint64        // the index of that response, and the commit index before its request

	delayed map[string]time.Duration // by check: when only its output last changed
}

// NewRegistrar returns a registrar with a name for traces.
func NewRegistrar(env *base.Env, name, agent string) *Registrar {
	model := agentmodel.New()
	model.LeavesNodeMaintenance = slices.ContainsFunc(env.Plan.Scenario.AllFaults(), func(f nemesis.Fault) bool {
		return f.Kind == faults.Maint
	})
	rng := env.World.Stream("registrar " + name)
	return &Registrar{
		client:    client{Env: env, name: name, agent: env.World.Node(agent), rng: rng},
		generator: agentmodel.Generator{Rand: rng, PlainIDs: env.Plan.Scenario.Upgrades()},
		model:     model, delayed: map[string]time.Duration{},
	}
}

func (r *Registrar) calm(since time.Duration) bool { return r.Audited || r.calmSince(since) }

// Step makes a random change, unless a fault prevents that. While the catalog lags behind, it often only looks at it,
// since a further change would make the agent try again.
func (r *Registrar) Step() error {
	if ok, err := r.catchUp(); !ok {
		return err
	}
	if !r.followed && (r.calm(r.World.Now()) || r.rng.IntN(4) > 0) {
		if err := r.checkCatalog(); err != nil || !r.followed && r.limit <= retryLimit {
			return err
		}
	}
	r.generator.NodeChecks = r.NodeChecks
	return r.apply(r.generator.Next(r.model.Registry))
}

// Finish is a step that removes a check of the node. It returns "" when none is left and the catalog has followed,
// and otherwise what it waits for.
func (r *Registrar) Finish() (waitsFor string, err error) {
	if ok, err := r.catchUp(); !ok {
		return "a response of the agent", err
	}
	if c, ok := r.model.RemoveNodeCheck(); ok {
		return "the removal of a check", r.apply(c)
	}
	if err := r.checkCatalog(); err != nil || r.followed {
		return "", err
	}
	return fmt.Sprintf("the catalog to follow %s: %v", r.last, r.lag), nil
}

// catchUp compares the agent with the model after a restart or an unknown outcome. It reports whether they match.
func (r *Registrar) catchUp() (bool, error) {
	if r.restarted() {
		r.model.Restart(r.PowerFailed || slices.ContainsFunc(r.FaultLog().Faults, r.mayLoseUpdates))
		r.PowerFailed = false
		r.begin(restart, fullSyncLimit) // the last process may have a write in flight
		if r.Audited {
			r.limit = retryLimit
		}
	}
	if r.observed > r.lastAt {
		return true, nil
	}
	return r.checkAgent()
}

func (r *Registrar) mayLoseUpdates(f nemesis.FaultRecord) bool {
	const (
		unsaved = nemesis.DelaysDisk | nemesis.FailsDisk | nemesis.DeniesDescriptors
		lost    = nemesis.LosesUnsynced | nemesis.LosesDisk
		expired = nemesis.ChangesClock
	)
	return f.Effects.Any(unsaved|lost|expired) && slices.Contains(f.Nodes, r.agent.Name()) &&
		base.LastedUntil(f, r.observed)
}

// begin records an event that the catalog must follow within a limit.
func (r *Registrar) begin(event string, limit time.Duration) {
	r.last, r.lastAt, r.limit, r.followed = event, r.World.Now(), limit, false
}

// apply sends a change, and checks its effects.
func (r *Registrar) apply(c agentmodel.Change) error {
	// After several changes that the catalog missed, an older write may arrive late. So may the leader's removal of
	// a node that left or was renamed. Only a full sync repairs that.
	limit := retryLimit
	leaves := r.Cluster.Affected(nemesis.EndsMembership, 0, r.agent.Name())
	if !r.followed || leaves || r.Removed[r.agent.Name()] {
		limit = fullSyncLimit
	}
	r.begin(c.String(), limit)
	if c.Delayed != "" {
		r.delayed[c.Delayed] = r.lastAt
	}
	switch resp := r.send(http.MethodPut, c.Path, c.Body); {
	case resp.status == c.Status:
		r.model.Commit(c)
	case r.calm(r.lastAt) || !mayFail(resp):
		return fmt.Errorf("%v returned %v, want status %d", c, resp, c.Status)
	case resp.unsent || resp.status == http.StatusForbidden:
		return nil
	default:
		r.model.Doubt(c)
		time.Sleep(time.Second) // the handler may still run after its connection was reset
	}
	if ok, err := r.checkAgent(); !ok {
		return err
	}
	path, call := r.generator.NextRead(), r.World.Now()
	if resp := r.send(http.MethodGet, path, nil); r.calm(call) || !mayFail(resp) {
		if err := r.model.Read(path)(resp.status, resp.body); err != nil {
			return fmt.Errorf("GET %s after %s: %w", path, r.last, err)
		}
	}
	return r.checkCatalog()
}

// mayFail reports whether a fault can cause a response: the agent may end, its disk may fail, and it may be unable
// to resolve a token.
func mayFail(r response) bool {
	return r.status == 0 || r.status == http.StatusForbidden || r.status == http.StatusInternalServerError
}

// checkAgent compares the agent's lists with the model, and reports whether they were read and match.
func (r *Registrar) checkAgent() (bool, error) {
	var services map[string]agentmodel.Service
	var checks map[string]agentmodel.Check
	call := r.World.Now()
	resp := r.send(http.MethodGet, "/v1/agent/services", nil)
	if resp.decode(&services) {
		resp = r.send(http.MethodGet, "/v1/agent/checks", nil)
		resp.decode(&checks)
	}
	// Without servers, the down policy may hide everything, including the services of the configuration.
	if services[machine.Web].Service == "" || checks["service:"+machine.Web].CheckID == "" {
		if r.calm(call) {
			return false, fmt.Errorf("a list of the agent after %s returned %v, want all registrations", r.last, resp)
		}
		return false, nil
	}
	if err := r.model.Observe(agentmodel.Own(services, slices.Collect(maps.Values(checks)))); err != nil {
		return false, fmt.Errorf("on the agent after %s, %w", r.last, err)
	}
	r.observed = r.World.Now()
	return true, nil
}

// checkCatalog compares the catalog with the model. It returns an error only if the catalog is late.
func (r *Registrar) checkCatalog() error {
	call := r.World.Now()
	if r.lag = r.compareCatalog(call); r.lag == nil {
		r.followed = true
		return nil
	}
	r.followed = false
	switch {
	case r.limit == retryLimit && r.calm(r.lastAt) && r.last != restart:
		return fmt.Errorf("in %s, %w, after the agent acknowledged %s", r.culprit(), r.lag, r.last)
	case call-r.lastAt > r.limit && r.calm(call-r.limit) && len(r.Plan.MemberNames()) <= smallPool:
		return fmt.Errorf("in the catalog %v after %s, and with no fault for %v, %w", call-r.lastAt, r.last, r.limit, r.lag)
	}
	return nil
}

// culprit tells a late sync from a stale read, by the index of the node on the leader.
func (r *Registrar) culprit() string {
	node, err := cluster.Query(r.Cluster, (*server.Server).NodeChecks, api.CatalogRequest{Node: r.agent.Name()})
	if err == nil && r.lagIndex > 0 && r.lagIndex < node.Index && node.Index <= r.committed {
		return fmt.Sprintf("a stale response to a consistent read (index %d, although %d was committed)", r.lagIndex, node.Index)
	}
	return "the catalog"
}

func (r *Registrar) compareCatalog(call time.Duration) error {
	var node struct{ Services map[string]agentmodel.Service }
	var checks []agentmodel.Check
	if r.lagIndex = 0; r.Cluster.Leader() != "" {
		r.committed = r.Cluster.Process(r.Cluster.Leader()).Raft().Status().Committed
	}
	for _, read := range []struct {
		path   string
		result any
	}{{"/v1/catalog/node/", &node}, {"/v1/health/node/", &checks}} {
		path := read.path + r.agent.Name() + "?consistent"
		resp := r.send(http.MethodGet, path, nil)
		if !resp.decode(read.result) {
			return fmt.Errorf("GET %s returned %v", path, resp)
		}
		r.lagIndex = cmp.Or(r.lagIndex, resp.index)
	}
	var anyOutput []string
	for id, at := range r.delayed {
		if call-at < outputLimit || !r.calm(at) {
			anyOutput = append(anyOutput, id)
		}
	}
	return r.model.Compare(agentmodel.Own(node.Services, checks), anyOutput)
}
