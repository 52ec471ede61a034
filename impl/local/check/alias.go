package check

import (
	"context"
	"fmt"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/api/names"
)

// Local is this agent's own state.
type Local interface {
	// Changed returns a channel that closes at the next change of a service or a
	// check.
	Changed() <-chan struct{}
	// ChecksOf lists the checks of a service, sorted by ID; found is false if there is no such service.
	// The service "" stands for the node's own checks; found is then meaningless.
	ChecksOf(serviceID string) (checks []api.HealthCheck, found bool)
}

// Catalog is the servers' catalog of all nodes.
type Catalog interface {
	NodeChecks(context.Context, api.CatalogRequest) (api.List[api.HealthCheck], error)
	NodeServices(context.Context, api.CatalogRequest) (api.NodeServicesResponse, error)
}

const (
	maxStaleness = 15 * time.Second
	maxQueryTime = time.Minute
	// requestTimeout is the time after which a request to a server is abandoned.
	requestTimeout = maxQueryTime + 30*time.Second

	minRetryDelay = time.Second
	maxRetryDelay = time.Minute
)

// typeAlias is the type of alias checks in the API.
const typeAlias = "alias"

// alias mirrors the checks of a service and its node, or of a node alone. It has the worst of their
// statuses. It skips node-level alias checks, which could form a cycle with it.
type alias struct {
	config     Config
	d          api.CheckDefinition
	lastResult result
}

func (c Config) newAlias(d api.CheckDefinition) *alias { return &alias{config: c, d: d} }

func (a *alias) run(ctx context.Context) {
	if a.d.AliasNode == "" {
		a.watchLocal(ctx)
	} else {
		a.watchNode(ctx)
	}
}

func (a *alias) watchLocal(ctx context.Context) {
	for {
		changed := a.config.Local.Changed() // before the read, so that no change is missed
		service, found := a.config.Local.ChecksOf(a.d.AliasService)
		node, _ := a.config.Local.ChecksOf("")
		a.report(a.mirror(slices.Concat(node, service), found))
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// watchNode reads the checks of a node whenever they change.
//
// After a failure it accepts data of any age. Without a leader no server has recent data, but neither does the catalog change,
// and to fail every alias would end the sessions that are bound to them.
func (a *alias) watchNode(ctx context.Context) {
	r := api.CatalogRequest{Node: a.d.AliasNode, QueryOptions: api.QueryOptions{
		Token: a.d.Token, AllowStale: true, MaxStaleDuration: maxStaleness, MaxQueryTime: maxQueryTime,
	}}
	var last result      // the last one that the catalog gave
	var lastIndex uint64 // its index
	for delay := minRetryDelay; ; {
		index, res, err := a.fetch(ctx, r)
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			// Data of any age may come from a server that lags behind the last result, which then stands.
			outdated := r.MaxStaleDuration == 0 && index < lastIndex
			if !outdated {
				last = res
				lastIndex = index
				r.MinQueryIndex = max(index, 1) // 0 would not wait
			}
			a.report(last)
			r.MaxStaleDuration = maxStaleness
			delay = minRetryDelay
			continue
		case delay > minRetryDelay: // a single failure may be due to an election
			a.report(result{api.HealthCritical, fmt.Sprintf("Failure checking aliased node or service: %s", err)})
		}
		r.MinQueryIndex = 0 // do not block on the retry, so that recovery is reported at once
		r.MaxStaleDuration = 0
		select {
		case <-time.After(delay):
		case <-ctx.Done():
			return
		}
		delay = min(2*delay, maxRetryDelay)
	}
}

// fetch reads the checks of the node. It returns the index for the next blocking query and the alias's result.
func (a *alias) fetch(ctx context.Context, r api.CatalogRequest) (uint64, result, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	checks, err := a.config.Catalog.NodeChecks(ctx, r)
	if err != nil {
		return 0, result{}, err
	}
	found := slices.ContainsFunc(checks.Items, func(h api.HealthCheck) bool { return names.Equal(h.ServiceID, a.d.AliasService) })
	return checks.Index, a.mirror(checks.Items, found || a.exists(ctx, r)), nil
}

// exists reports whether the node has the service; for an alias without a service, whether the node exists.
// It returns true if the catalog cannot be read.
func (a *alias) exists(ctx context.Context, r api.CatalogRequest) bool {
	r.MinQueryIndex = 0
	node, err := a.config.Catalog.NodeServices(ctx, r)
	if err != nil {
		return true
	}
	return node.Node != nil && (a.d.AliasService == "" ||
		slices.ContainsFunc(node.Services, func(s api.NodeService) bool { return names.Equal(s.ID, a.d.AliasService) }))
}

// mirror aggregates checks into the alias's result, ignoring those of other services. found is whether the aliased
// service or node exists.
func (a *alias) mirror(checks []api.HealthCheck, found bool) result {
	if !found {
		return result{api.HealthCritical, a.notFoundOutput()}
	}
	worst := result{api.HealthPassing, "No checks found."}
	for _, h := range checks {
		switch {
		case h.ServiceID != "" && !names.Equal(h.ServiceID, a.d.AliasService):
		case h.Node == a.config.Node && names.Equal(h.CheckID, a.d.CheckID): // an alias that mirrored itself would never recover
		case h.ServiceID == "" && h.Type == typeAlias: // it may mirror this one, and then neither would recover
		case h.Status == api.HealthCritical:
			return result{h.Status, a.failureOutput(h)}
		case worst.status == api.HealthWarning:
		case h.Status == api.HealthWarning:
			worst = result{h.Status, a.failureOutput(h)}
		default:
			worst.output = "All checks passing."
		}
	}
	return worst
}

// failureOutput describes a failing mirrored check. It omits the output of an alias, since aliases in a cycle
// would repeat each other's output forever. With PrivateOutput, a local alias omits that of any check.
func (a *alias) failureOutput(h api.HealthCheck) string {
	if h.Type == typeAlias || a.config.PrivateOutput && a.d.AliasNode == "" {
		return fmt.Sprintf("Aliased check %q failing", h.Name)
	}
	return fmt.Sprintf("Aliased check %q failing: %s", h.Name, truncate(h.Output, a.config.outputMaxSize(a.d)))
}

func (a *alias) notFoundOutput() string {
	switch {
	case a.d.AliasService == "":
		return fmt.Sprintf("Node %s could not be found", a.d.AliasNode)
	case a.d.AliasNode == "":
		return fmt.Sprintf("Service %s could not be found on node %s", a.d.AliasService, a.config.Node)
	default:
		return fmt.Sprintf("Service %s could not be found on node %s", a.d.AliasService, a.d.AliasNode)
	}
}

// report sends a result to the Sink only if it has changed, since a report may itself trigger another read.
func (a *alias) report(res result) {
	if res != a.lastResult {
		a.lastResult = res
		a.config.report(a.d.CheckID, res)
	}
}
