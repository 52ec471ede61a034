// Package tenants is the workload that tests ACLs.
//
//   - tenants.go: its clients; admin.go changes their tokens, and requests.go uses them.
//   - disabled.go: their requests to a client agent that lacks acl.enabled.
//   - check.go: checks the responses against package aclmodel.
package tenants

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/host"
	"tribune/scenarios/model/aclmodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/sim"
)

// Group is the group of the tenants.
var Group = base.Group{
	Key: spec.Tenants, Nodes: "tenant", Most: 2,
	Does: "create, use, change and revoke tokens with few permissions; the agents then enforce ACLs",
}

const (
	changePause = 700 * time.Millisecond // mean pause between the changes of a token
	usePause    = 400 * time.Millisecond // mean pause between the requests of a user
	// A tenant has several users, so that one that waits for a dead agent does not hold up all requests.
	usersPerTenant = 2
)

// workload is the workload that tests ACLs. Its clients are called tenants.
type workload struct {
	*base.Env
	nodes []*sim.Node
	all   []*tenant

	bootstrapSecrets []string // the secret of each bootstrap request
	bootstrapped     []string // the secrets of the requests that succeeded
}

// A tenant owns the keys and services that begin with its name. It changes one token at a time,
// while its users, which are goroutines, send requests with any of its tokens to random agents.
type tenant struct {
	*base.Client
	group *workload
	// home is the index of the tenant's datacenter. In a secondary datacenter, its short-lived tokens are local tokens.
	home int

	basePolicy *api.ACLLink // all its tokens link to it
	baseRules  aclmodel.Rules
	permanent  *token     // never changed; deleted last, after the faults
	issued     []*token   // all but the last have been deleted
	unchecked  []tokenUse // requests that checkUses has yet to check
	waitingFor string     // why the tenant has not settled; empty once it has
}

type token struct {
	accessor, secret string
	home             int // the datacenter whose log orders its changes
	links            int // the number of its policies and roles
	aclmodel.History
}

// New returns the workload, with clients that do not run yet.
func New(s *base.Env) base.Workload {
	return &workload{Env: s, nodes: s.AddGroup(Group)}
}

// Start implements base.Workload.
func (w *workload) Start() []*sim.Node {
	agents := slices.Concat(w.Plan.MemberNames(), w.Plan.RemoteServers())
	for i, n := range w.nodes {
		t := &tenant{group: w, home: i % max(len(w.Plan.Scenario.Datacenters), 1), waitingFor: "the end of its setup"}
		w.all = append(w.all, t)
		n.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) (err error) {
			timeout := max(w.Cluster.Timeout(), tokenWait+time.Second)
			if t.Client, err = w.NewClientOf(agents, 0, n.Name(), h.Network(), timeout); err == nil {
				t.run(ctx)
			}
			return err
		})
	}
	return w.nodes
}

func (t *tenant) run(ctx context.Context) {
	if !t.setUp(ctx) {
		return
	}
	var users sync.WaitGroup
	defer users.Wait()
	for range usersPerTenant {
		users.Go(func() { t.Repeat(ctx, usePause, t.useAnyToken) })
	}
	users.Go(func() { t.Repeat(ctx, time.Second, t.pollAgent) })
	if agentIndex := slices.Index(t.Endpoints, t.Plan.Scenario.AgentWithoutACLs()); agentIndex >= 0 {
		users.Go(func() { t.useAgentWithoutACLs(ctx, agentIndex) })
		users.Go(func() {
			t.Repeat(ctx, certificatePause, func(ctx context.Context) { t.requestCertificate(ctx, agentIndex) })
		})
	}
	t.waitingFor = "the creation and deletion of a token"
	for ctx.Err() == nil && (t.Healed == 0 || len(t.issued) == 0) {
		t.cycleToken(ctx, &users)
		// No token change awaits a response here, so the model already has every index that it will get.
		t.checkUses()
		if t.home == 0 && t.Rand.IntN(4) == 0 {
			_ = t.bootstrap(ctx) // bootstrap itself reports a second management token
		}
		t.Pause(ctx, changePause)
	}
	t.awaitAllAgents(ctx)
	// While a token is valid, agents keep refreshing the results that they have cached for it, so delete it.
	t.waitingFor = "the deletion of its last token"
	t.revoke(ctx, &users, t.permanent)
	t.waitingFor = ""
}

// awaitAllAgents waits until every agent accepts the permanent token and refuses the latest deleted ones.
func (t *tenant) awaitAllAgents(ctx context.Context) {
	done := make([]bool, len(t.Endpoints))
	var wg sync.WaitGroup
	t.waitingFor = "any agent to accept a valid token and refuse the deleted ones"
	for agentIndex := range t.Endpoints {
		wg.Go(func() {
			for ctx.Err() == nil && !t.upToDate(ctx, agentIndex) {
				base.Sleep(ctx, base.RetryDelay)
			}
			done[agentIndex] = true
			if next := slices.Index(done, false); next >= 0 {
				t.waitingFor = t.Endpoints[next] + " to accept a valid token and refuse the deleted ones"
			}
		})
	}
	wg.Wait()
}

func (t *tenant) upToDate(ctx context.Context, agentIndex int) bool {
	const limit = 20 // try only this many of the latest deleted tokens, to bound the time after a long run
	for _, tok := range t.issued[max(len(t.issued)-limit, 0):] {
		wasValid := tok.home == 0 || tok.home == spec.DatacenterOf(t.Endpoints[agentIndex])
		if wasValid && !t.use(ctx, tok, agentIndex, agentHealthRequest, t.watchedName()).NotFound {
			return false
		}
	}
	decisions := t.use(ctx, t.permanent, agentIndex, agentHealthRequest, t.watchedName()).Decisions
	return len(decisions) == 1 && decisions[0].Allowed
}

// agentFor is like anyAgent, for an agent that knows the tokens of the datacenter home. The primary's tokens are
// global, so every agent knows them.
func (t *tenant) agentFor(home int) int {
	if home == 0 {
		return t.anyAgent()
	}
	return t.agentIn(home)
}

// agentIn is like anyAgent, for an agent in a datacenter.
func (t *tenant) agentIn(dc int) int {
	for {
		if agentIndex := t.anyAgent(); spec.DatacenterOf(t.Endpoints[agentIndex]) == dc {
			return agentIndex
		}
	}
}

// anyAgent returns the index of a random agent that has acl.enabled.
func (t *tenant) anyAgent() int {
	for {
		if agentIndex := t.Rand.IntN(len(t.Endpoints)); !t.lacksACLs(agentIndex) {
			return agentIndex
		}
	}
}

// Settle implements base.Workload.
func (w *workload) Settle(r *verdict.Recovered) {
	if len(w.all) > 0 {
		r.Tokens = w.Cluster.Until(w.Remaining(w.Plan.Scenario.Recovery.Services.Duration), w.settled)
	}
}

func (w *workload) settled() (bool, string) {
	for i, t := range w.all {
		if t.waitingFor != "" {
			return false, fmt.Sprintf("%s%d waits for %s", Group.Nodes, i+1, t.waitingFor)
		}
	}
	return true, ""
}

// Report implements base.Workload.
func (w *workload) Report(*verdict.Result) {
	for _, t := range w.all {
		t.checkUses()
	}
}
