package workload

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	agentapi "tribune/impl/api"
	"tribune/impl/gossip"
	"tribune/impl/host"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/logins"
	"tribune/sim"
	"tribune/sim/trace"
)

// featureProbe is a workload of scenarios with an earlier release. Its client keeps sending a request that needs one
// of the features that an upgrade enables.
type featureProbe struct {
	*base.Env
	base.NoResults
	nodes   []*sim.Node
	request func(context.Context, *base.Client, *api.Client) error
	works   bool  // a leader of the current release has accepted the request
	last    error // the result of the last request to such a leader
}

// newFeatureProbe returns the probe for the write rules.
func newFeatureProbe(s *base.Env) Workload {
	w := &featureProbe{Env: s, request: deregisterWithZeroByte}
	if s.Plan.Scenario.Upgrades() {
		w.nodes = []*sim.Node{s.AddNode("new-feature")}
	}
	return w
}

func deregisterWithZeroByte(ctx context.Context, _ *base.Client, agent *api.Client) error {
	_, err := agent.Catalog().Deregister(
		&api.CatalogDeregistration{Node: base.ExternalPrefix + "new\x00feature"}, (&api.WriteOptions{}).WithContext(ctx))
	return err
}

// newLoginProbe returns the probe for auth methods, which came with the write rules.
func newLoginProbe(s *base.Env) Workload {
	w := &featureProbe{Env: s, request: logins.TryOnce}
	if s.Plan.Scenario.Upgrades() && s.Plan.Scenario.HasACLs() {
		w.nodes = []*sim.Node{s.AddNode("new-login")}
	}
	return w
}

// newIdentityProbe returns the probe for the cluster ID, which is the newest feature.
func newIdentityProbe(s *base.Env) Workload {
	w := &featureProbe{Env: s}
	w.request = w.readClusterID
	if s.Plan.Scenario.Upgrades() {
		w.nodes = []*sim.Node{s.AddNode("new-identity")}
	}
	return w
}

// readClusterID returns an error unless a server has a cluster ID. If it has one, it also checks the other servers.
func (w *featureProbe) readClusterID(ctx context.Context, _ *base.Client, agent *api.Client) error {
	options := (&api.QueryOptions{}).WithContext(ctx)
	var self agentapi.AgentSelf
	if _, err := agent.Raw().Query("/v1/agent/self", &self, options); err != nil {
		return err
	}
	if self.Stats["consul"]["cluster_id"] == "" {
		return errors.New("the cluster has no ID")
	}
	var members []agentapi.Member
	if _, err := agent.Raw().Query("/v1/agent/members", &members, options); err != nil {
		return err
	}
	w.checkAllIdentify(self.Config.Datacenter, members)
	return nil
}

// checkAllIdentify checks the members of a cluster that has an ID. A server that was rolled back too late is allowed.
func (w *featureProbe) checkAllIdentify(datacenter string, members []agentapi.Member) {
	for _, m := range members {
		server, isServer := gossip.ServerOf(m, datacenter)
		if isServer && !server.Identifies && w.Cluster.NeverUpgraded(m.Name) {
			invariant.NewFeatures.Violate(w.World, "the cluster has an ID, which shuts out %s: it has yet to be upgraded", m.Name)
		}
	}
}

func describeUpgrade(s spec.Scenario) string {
	if !s.Upgrades() {
		return ""
	}
	text := fmt.Sprintf("The agents start on the revision %s", s.Upgrade.From)
	if len(s.Upgrade.Upgraded) > 0 {
		text += ", except " + strings.Join(s.Upgrade.Upgraded, ", ")
	}
	text += ". A client sends a write that needs the rules of release 0.2.0, and one reads the cluster ID."
	if s.HasACLs() {
		text += " Another creates an auth method and logs in."
	}
	return text
}

// Start implements Workload.
func (w *featureProbe) Start() []*sim.Node {
	for _, n := range w.nodes {
		n.Start(w.program(n.Name()))
	}
	return w.nodes
}

func (w *featureProbe) program(name string) sim.Program {
	return func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		c, err := w.NewClientOf(w.Plan.ServerNames(), 0, name, h.Network(), w.Cluster.Timeout())
		if err != nil {
			return err
		}
		c.Repeat(ctx, time.Second, func(ctx context.Context) { w.try(ctx, c) })
		return nil
	}
}

// try sends the request to the leader, if that runs the current release. An earlier one knows no reason to refuse it.
func (w *featureProbe) try(ctx context.Context, c *base.Client) {
	name := w.Cluster.Leader()
	leader := w.Cluster.Agent(name)
	if leader == nil {
		return
	}
	term := leader.Server().Raft().Status().Term
	err := w.request(ctx, c, c.APIs[slices.Index(c.Endpoints, name)])
	w.World.Recordf(trace.Op, c.Name, name, "request that needs a new feature: %v", err)
	if s := leader.Server().Raft().Status(); w.Cluster.Agent(name) == leader && s.Leader && s.Term == term { // it did not forward it
		w.check(name, err)
	}
}

// check checks the response of a leader of the current release.
func (w *featureProbe) check(leader string, err error) {
	w.last = err
	servers := w.Plan.ServerNames()
	old := slices.IndexFunc(servers, w.Cluster.NeverUpgraded)
	status, _ := errors.AsType[api.StatusError](err)
	switch {
	case err == nil && old >= 0 && !w.Plan.Scenario.Upgrade.Has(spec.FeatureWriteRules):
		invariant.NewFeatures.Violate(w.World, "%s accepted a request that %s cannot apply", leader, servers[old])
	case err == nil:
		w.works = true
	case status.Code != http.StatusBadRequest: // not a refusal, but the effect of a fault
	case w.works || !strings.Contains(status.Body, "upgrade"):
		invariant.NewFeatures.Violate(w.World, "%s refused a request that worked before, or without a remedy: %v", leader, err)
	}
}

// Settle implements Workload.
func (w *featureProbe) Settle(*verdict.Recovered) {
	if len(w.nodes) > 0 && w.Cluster.AllUpgraded(w.Plan.ServerNames()) {
		w.expectSuccess(w.Remaining(w.Plan.Scenario.Recovery.Members.Duration))
	}
}

func (w *featureProbe) expectSuccess(limit time.Duration) {
	if !w.Cluster.Until(limit, func() (bool, string) { return w.works, "" }).OK {
		invariant.NewFeatures.Violate(w.World, "all servers are upgraded, but a request with a new feature "+
			"has never worked; the last error: %v", w.last)
	}
}
