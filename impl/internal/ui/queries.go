package ui

import (
	"cmp"
	"context"
	"net/url"
	"slices"

	"tribune/impl/api"
	"tribune/impl/internal/health"
	"tribune/impl/internal/overview"
)

// execution is the result of executing a prepared query.
type execution struct {
	Name      string
	Error     error
	Result    api.QueryResult
	Instances []overview.Instance // at most the first rowsPerPage of Result.Nodes
}

func queriesPage(ctx context.Context, v *visit) (view, error) {
	var queries []api.PreparedQuery
	if err := v.get(ctx, "/v1/query", nil, &queries); err != nil {
		return view{}, err
	}
	slices.SortStableFunc(queries, func(a, b api.PreparedQuery) int { return cmp.Compare(a.Name, b.Name) })
	l := searchList(v, queries, rowsPerPage, func(q api.PreparedQuery) []string {
		return append([]string{q.Name, q.ID, q.Service.Service}, q.Service.Tags...)
	})
	exec := execution{Name: v.request.URL.Query().Get("try")}
	if exec.Name != "" {
		exec.Error = v.get(ctx, "/v1/query/"+url.PathEscape(exec.Name)+"/execute", nil, &exec.Result)
		for _, n := range exec.Result.Nodes[:min(len(exec.Result.Nodes), rowsPerPage)] {
			exec.Instances = append(exec.Instances, instanceOf(n))
		}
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

func instanceOf(n api.CheckServiceNode) overview.Instance {
	i := overview.Instance{Node: n.Node, Service: n.Service, Status: api.HealthPassing}
	for _, c := range n.Checks {
		i.Status = health.Worse(i.Status, c.Status)
		i.Checks = append(i.Checks, overview.Check{HealthCheck: c})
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
