package query

import (
	"slices"
	"strings"

	"tribune/impl/api"
	"tribune/impl/api/names"
)

// Choose returns the instances of a service that match a query. A query for instances in the
// service mesh or of a peer matches none, since there is neither a service mesh nor cluster peering.
func Choose(q api.ServiceQuery, all []api.CheckServiceNode) []api.CheckServiceNode {
	if q.Connect || q.Peer != "" {
		return nil
	}
	var found []api.CheckServiceNode
	for _, i := range all {
		if eligible(q, i.Checks) && containsAll(i.Node.Meta, q.NodeMeta) &&
			containsAll(i.Service.Meta, q.ServiceMeta) && matchesTags(i.Service.Tags, q.Tags) {
			found = append(found, i)
		}
	}
	return found
}

// eligible reports whether the checks of an instance allow a query to return it.
func eligible(q api.ServiceQuery, checks []api.HealthCheck) bool {
	return !slices.ContainsFunc(checks, func(c api.HealthCheck) bool {
		unhealthy := c.Status == api.HealthCritical || q.OnlyPassing && c.Status != api.HealthPassing
		return unhealthy && !slices.Contains(q.IgnoreCheckIDs, c.CheckID)
	})
}

// containsAll reports whether m contains all entries of subset.
func containsAll(m, subset map[string]string) bool {
	for k, v := range subset {
		if got, ok := m[k]; !ok || got != v {
			return false
		}
	}
	return true
}

// matchesTags reports whether tags satisfies want, ignoring case: each "tag" in want must be present, and each
// "!tag" absent.
func matchesTags(tags, want []string) bool {
	for _, w := range want {
		w, unwanted := strings.CutPrefix(w, "!")
		if slices.ContainsFunc(tags, func(t string) bool { return names.Equal(t, w) }) == unwanted {
			return false
		}
	}
	return true
}
