package tenants

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/model/aclmodel"
	"tribune/scenarios/spec"
	"tribune/sim/trace"
)

// The substrings of error messages by which clients distinguish refusals.
const (
	textNotFound   = "ACL not found"
	textDenied     = "Permission denied"
	textDownPolicy = "primary-dc-down"
)

const tokenWait = 4 * time.Second // wait time of a blocking query

// A tokenMode identifies the state against which a request is authorized.
type tokenMode string

const (
	modeConsistent tokenMode = "consistent" // also used for writes
	modeDefault    tokenMode = "default"
	modeStale      tokenMode = "stale"
	modeAgent      tokenMode = "agent"  // the permissions that the agent has cached
	modeCached     tokenMode = "cached" // a result that the agent has cached
)

// A tokenRequest is a kind of request that a tenant's users send.
type tokenRequest struct {
	name      string
	resource  string
	level     aclmodel.Level
	mode      tokenMode // empty: a read in any consistency mode
	needsData bool      // needs the keys and services that createData writes in the primary datacenter
	blocks    bool
	lists     bool // lists keys
	// send sends the request. If ACLs filter its results instead of refusing it, send sets the decisions.
	send func(*tenant, *api.Client, *api.QueryOptions, *tokenUse) error
}

var (
	txnRequest         = tokenRequest{name: "txn", resource: "key", level: aclmodel.Write, mode: modeConsistent, send: (*tenant).txn}
	agentHealthRequest = tokenRequest{name: "agent health", resource: "service", mode: modeAgent, send: (*tenant).agentHealth}
	getRequest         = tokenRequest{name: "get", resource: "key", send: (*tenant).getKey}
	blockingRequest    = tokenRequest{name: "blocking get", resource: "key", blocks: true, send: (*tenant).awaitKey}

	tokenRequests = []tokenRequest{
		txnRequest,
		agentHealthRequest,
		getRequest,
		{name: "put", resource: "key", level: aclmodel.Write, mode: modeConsistent, send: (*tenant).putKey},
		{name: "list keys", resource: "key", needsData: true, lists: true, send: (*tenant).listKeys},
		{name: "register", resource: "service", level: aclmodel.Write, mode: modeConsistent, needsData: true, send: (*tenant).register},
		{name: "health", resource: "service", needsData: true, send: (*tenant).health},
		{name: "list services", resource: "service", needsData: true, send: (*tenant).listServices},
		{name: "health", resource: "service", mode: modeCached, needsData: true, send: (*tenant).health},
	}
)

// A tokenUse is one request with its response.
type tokenUse struct {
	tokenRequest
	token      *token
	agent      string
	permission aclmodel.Permission
	call       time.Duration
	meta       *api.QueryMeta // nil after an error, and for writes and agentHealth
	aclmodel.Response
	downPolicy bool // refused because the agent could not resolve the token
}

func (u tokenUse) String() string {
	result := fmt.Sprint(u.Decisions)
	if u.NotFound {
		result = textNotFound
	}
	return fmt.Sprintf("%s (%s) at %s with token %s from %v to %v: %s, index %d",
		u.name, u.mode, u.agent, u.token.accessor, u.call, u.Return, result, u.Index)
}

func (u *tokenUse) addDecision(name string, allowed bool) {
	permission := u.permission
	permission.Name = name
	u.Decisions = append(u.Decisions, aclmodel.Decision{Permission: permission, Allowed: allowed})
}

func (t *tenant) useAnyToken(ctx context.Context) {
	switch n := t.Rand.IntN(4); {
	case n == 0 || len(t.issued) == 0:
		t.useToken(ctx, t.permanent)
	case n == 1:
		t.useToken(ctx, t.issued[t.Rand.IntN(len(t.issued))])
	default:
		t.useToken(ctx, t.issued[len(t.issued)-1])
	}
}

// pollAgent uses the permanent token on a client agent, so that the agent tries to refresh its cached permissions
// during outages.
func (t *tenant) pollAgent(ctx context.Context) {
	if agents := t.Plan.AgentNames(); len(agents) > 0 {
		agentIndex := slices.Index(t.Endpoints, agents[t.Rand.IntN(len(agents))])
		t.use(ctx, t.permanent, agentIndex, agentHealthRequest, t.watchedName())
	}
}

func (t *tenant) useToken(ctx context.Context, tok *token) {
	t.useTokenAt(ctx, tok, t.agentFor(tok.home))
}

func (t *tenant) useTokenAt(ctx context.Context, tok *token, agentIndex int) {
	for {
		r := tokenRequests[t.Rand.IntN(len(tokenRequests))]
		if r.lists && t.Plan.Scenario.Agent.ACLKeyList {
			continue // the rules of tenants do not grant key:list
		}
		if !r.needsData || spec.DatacenterOf(t.Endpoints[agentIndex]) == 0 {
			t.use(ctx, tok, agentIndex, r, t.anyName())
			return
		}
	}
}

// use sends a request about a name to an agent, and keeps the response for checkUses. If the request
// fails for a reason other than its token, use keeps nothing and returns an empty response.
func (t *tenant) use(ctx context.Context, tok *token, agentIndex int, r tokenRequest, name string) aclmodel.Response {
	if r.mode == modeAgent && t.lacksACLs(agentIndex) {
		r = getRequest // that agent's own endpoints are open to all, so ask its servers about the key of the same name
	}
	if r.mode == "" {
		r.mode = []tokenMode{modeConsistent, modeDefault, modeStale}[t.Rand.IntN(3)]
	}
	u := tokenUse{
		tokenRequest: r, token: tok, agent: t.Endpoints[agentIndex], call: t.World.Now(),
		permission: aclmodel.Permission{Resource: r.resource, Name: name, Level: r.level},
	}
	q := &api.QueryOptions{
		Token: tok.secret, RequireConsistent: r.mode == modeConsistent, AllowStale: r.mode == modeStale,
		UseCache: r.mode == modeCached,
	}
	err := r.send(t, t.APIs[agentIndex], q.WithContext(ctx), &u)
	u.Return = t.World.Now()
	switch {
	case errorContains(err, textNotFound):
		u.NotFound = true
	case errorContains(err, textDenied):
		u.addDecision(name, false)
		u.downPolicy = errorContains(err, textDownPolicy)
	case err != nil:
		t.World.Recordf(trace.Op, t.Name, u.agent, "%s with token %s: %v", r.name, tok.accessor, err)
		return aclmodel.Response{}
	case len(u.Decisions) == 0:
		u.addDecision(name, true)
	}
	if u.meta != nil {
		u.Index = u.meta.LastIndex
	}
	t.World.Recordf(trace.Op, t.Name, u.agent, "%v", u)
	t.unchecked = append(t.unchecked, u)
	return u.Response
}

func writeOptions(q *api.QueryOptions) *api.WriteOptions {
	return (&api.WriteOptions{Token: q.Token}).WithContext(q.Context())
}

// setKey writes a key in a transaction, since only that returns the index of the write.
func (t *tenant) setKey(agent *api.Client, key string, q *api.QueryOptions) (index uint64, err error) {
	ok, resp, _, err := agent.Txn().Txn(
		api.TxnOps{{KV: &api.KVTxnOp{Verb: api.KVSet, Key: key, Value: []byte(t.NewValue())}}}, q)
	switch {
	case err != nil:
		return 0, err
	case !ok:
		return 0, errors.New(resp.Errors[0].What)
	case len(resp.Results) == 0: // ACLs filtered out the result
		return 0, nil
	}
	return resp.Results[0].KV.ModifyIndex, nil
}

func (t *tenant) txn(agent *api.Client, q *api.QueryOptions, u *tokenUse) (err error) {
	u.Index, err = t.setKey(agent, u.permission.Name, q)
	return err
}

func (t *tenant) putKey(agent *api.Client, q *api.QueryOptions, u *tokenUse) error {
	_, err := agent.KV().Put(&api.KVPair{Key: u.permission.Name, Value: []byte(t.NewValue())}, writeOptions(q))
	return err
}

func (t *tenant) getKey(agent *api.Client, q *api.QueryOptions, u *tokenUse) (err error) {
	_, u.meta, err = agent.KV().Get(u.permission.Name, q)
	return err
}

func (t *tenant) awaitKey(agent *api.Client, q *api.QueryOptions, u *tokenUse) error {
	if err := t.getKey(agent, q, u); err != nil {
		return err
	}
	q.WaitIndex, q.WaitTime = u.meta.LastIndex, tokenWait
	return t.getKey(agent, q, u)
}

func (t *tenant) listKeys(agent *api.Client, q *api.QueryOptions, u *tokenUse) error {
	keys, meta, err := agent.KV().Keys(t.prefix(), "", q)
	if err != nil {
		return err
	}
	u.meta = meta
	for _, name := range t.names() {
		u.addDecision(name, slices.Contains(keys, name))
	}
	return nil
}

func (t *tenant) register(agent *api.Client, q *api.QueryOptions, u *tokenUse) error {
	_, err := agent.Catalog().Register(t.registration(u.permission.Name), writeOptions(q))
	return err
}

func (t *tenant) health(agent *api.Client, q *api.QueryOptions, u *tokenUse) error {
	instances, meta, err := agent.Health().Service(u.permission.Name, "", false, q)
	if err == nil {
		u.meta = meta
		u.addDecision(u.permission.Name, len(instances) > 0)
	}
	return err
}

func (t *tenant) listServices(agent *api.Client, q *api.QueryOptions, u *tokenUse) error {
	services, meta, err := agent.Catalog().Services(q)
	if err != nil {
		return err
	}
	u.meta = meta
	for _, name := range t.names() {
		_, listed := services[name]
		u.addDecision(name, listed)
	}
	return nil
}

// agentHealth queries a service that the agent does not have. Only a token that may read the service gets a 404.
func (t *tenant) agentHealth(agent *api.Client, q *api.QueryOptions, u *tokenUse) error {
	var none []struct{}
	_, err := agent.Raw().Query("/v1/agent/health/service/name/"+u.permission.Name, &none, q)
	if status, ok := errors.AsType[api.StatusError](err); ok && status.Code == http.StatusNotFound {
		return nil
	}
	return err
}
