package ui

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"

	"github.com/hashicorp/serf/serf"

	"tribune/impl/api"
)

// cluster is the content of the cluster's page. It shows whichever parts can be read, since operators
// need the page most when servers are failing.
type cluster struct {
	Health    *api.GroupHealth // nil if there is no leader or the read failed
	Raft      api.RaftConfiguration
	Autopilot *api.AutopilotConfig
	Agents    list[member]
	Error     error
}

// member is a member of the LAN gossip pool.
type member struct {
	Name, Address, Role, Version, Status string
}

func clusterPage(ctx context.Context, v *visit) (view, error) {
	var c cluster
	if v.NoLeader {
		c.Error = v.get(ctx, "/v1/operator/raft/configuration", nil, &c.Raft)
	} else {
		c.Error = v.get(ctx, "/v1/operator/autopilot/health", nil, &c.Health)
		if c.Error == nil { // or else this request would wait for a leader as long again
			c.Error = v.get(ctx, "/v1/operator/autopilot/configuration", nil, &c.Autopilot)
		}
	}
	if c.Health != nil {
		slices.SortFunc(c.Health.Servers, func(a, b api.ServerHealth) int { return cmp.Compare(a.Name, b.Name) })
	}
	if v.Local() {
		members, err := v.members(ctx)
		c.Error = cmp.Or(c.Error, err)
		c.Agents = searchList(v, members, rowsPerPage, func(m member) []string {
			return []string{m.Name, m.Address, m.Role, m.Version, m.Status}
		})
	}
	return view{
		template: "cluster", Title: "Cluster", SearchScope: "agents", Data: c,
		Static: statusOf(c.Error) == http.StatusForbidden,
	}, nil
}

// members lists the agents of the local datacenter, the failed ones first.
func (v *visit) members(ctx context.Context) ([]member, error) {
	byStatus := map[serf.MemberStatus][]member{}
	err := v.getFromAgent(ctx, "/v1/agent/members", eachItem(func(m api.Member) {
		status := serf.MemberStatus(m.Status)
		row := member{
			Name: m.Name, Address: net.JoinHostPort(m.Addr, strconv.Itoa(int(m.Port))), Role: "client",
			Version: cmp.Or(m.Tags[api.ReleaseTag], "before 0.4.0"), Status: status.String(),
		}
		if m.Tags["role"] == api.ServerServiceName {
			row.Role = "server"
		}
		byStatus[status] = append(byStatus[status], row)
	}))
	var members []member
	for _, status := range slices.Backward(slices.Sorted(maps.Keys(byStatus))) {
		members = append(members, byStatus[status]...)
	}
	return members, err
}

// isRegistered reports whether an agent with a gossip status has a node in the catalog, and so a page.
// The leader removes the node when its agent leaves.
func isRegistered(status string) bool {
	return status == serf.StatusAlive.String() || status == serf.StatusFailed.String()
}
