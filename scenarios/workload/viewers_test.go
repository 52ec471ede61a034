package workload

import (
	"github.com/hashicorp/consul/api"

	"tribune/sim"
)

func viewerCanaries() map[string]func(*run) {
	return map[string]func(*run){
		"page agrees with health": func(r *run) {
			viewer{r.client()}.compare("Everything is passing", api.HealthChecks{{Status: api.HealthWarning}})
		},
		"page is live": func(r *run) {
			(&viewers{Env: r.client().Env, nodes: make([]*sim.Node, 1)}).expectUpdates(second)
		},
	}
}
