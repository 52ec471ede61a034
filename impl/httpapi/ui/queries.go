package ui

import (
	"cmp"
	"context"
	"net/url"

	"tribune/impl/api"
	"tribune/impl/api/health"
	"tribune/impl/fsm/overview"
)

// execution is the result of executing a prepared query.
type execution struct {
	Name  string
	Error error

	// As in api.QueryResult.
	Service    string
	Datacenter string
	Failovers  int

	// Instances has no pages, since each would come from another execution, with another order.
	Instances []overview.Instance
}

func (v *visit) execute(ctx context.Context, query string) execution {
	e := execution{Name: query}
	e.Error = v.get(ctx, "/v1/query/"+url.PathEscape(query)+"/execute", nil, objectFields(map[string]any{
		"Service":    &e.Service,
		"Datacenter": &e.Datacenter,
		"Failovers":  &e.Failovers,
		"Nodes":      eachItem(func(n api.CheckServiceNode) { e.Instances = append(e.Instances, instanceRow(n)) }),
	}))
	return e
}

func queriesPage(ctx context.Context, v *visit) (view, error) {
	queries := listing[api.PreparedQuery]{
		texts: func(q api.PreparedQuery) []string {
			return append([]string{q.Name, q.ID, q.Service.Service}, q.Service.Tags...)
		},
		compare: func(a, b api.PreparedQuery) int { return cmp.Compare(a.Name, b.Name) },
	}
	l, err := queries.fetch(ctx, v, "/v1/query")
	if err != nil {
		return view{}, err
	}
	var exec execution
	if name := v.request.URL.Query().Get("try"); name != "" {
		exec = v.execute(ctx, name)
	}
	return view{
		template: "queries", Title: "Prepared queries", SearchScope: "queries",
		Static: exec.Name != "", // each execution shuffles the result
		Data: struct {
			Queries   list[api.PreparedQuery]
			Execution execution
		}{l, exec},
	}, nil
}

// instanceRow returns as much of an instance as its row in a table shows.
func instanceRow(n api.CheckServiceNode) overview.Instance {
	s := n.Service
	i := overview.Instance{
		Node: &api.Node{Node: n.Node.Node, Address: n.Node.Address},
		Service: &api.NodeService{
			ID: s.ID, Service: s.Service, Tags: s.Tags, Address: s.Address, Port: s.Port, SocketPath: s.SocketPath,
		},
		Status: api.HealthPassing,
	}
	for _, c := range n.Checks {
		i.Status = health.Worse(i.Status, c.Status)
		shown := api.HealthCheck{CheckID: c.CheckID, Name: c.Name, Status: c.Status}
		if c.Status != api.HealthPassing {
			shown.Output = c.Output
			shown.Notes = c.Notes
		}
		i.Checks = append(i.Checks, overview.Check{HealthCheck: shown})
	}
	return i
}

// WithDatacenter returns the argument for a nested template whose links lead into another datacenter, such as
// the one that a query failed over to.
func (s scope) WithDatacenter(datacenter string) scope {
	other := *s.visit
	other.Datacenter = cmp.Or(datacenter, s.Datacenter)
	s.visit = &other
	return s
}
