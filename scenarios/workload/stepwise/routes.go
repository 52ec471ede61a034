package stepwise

import (
	_ "embed"
	"slices"
	"sync"

	"tribune/scenarios/spec"
	"tribune/scenarios/workload/steps"
)

//go:embed routes.yaml
var routesFile []byte

// routes returns the requests that no model describes.
var routes = sync.OnceValue(func() []spec.Step { return steps.MustRead("routes.yaml", routesFile) })

// route returns those of routes in turn that the scenario allows.
func (g *generator) route() spec.Step {
	possible := slices.DeleteFunc(slices.Clone(routes()), func(s spec.Step) bool {
		needsACLs := steps.LineOf(s).Under("/v1/acl/") || s.Token != ""
		return needsACLs && !g.Plan.Scenario.HasACLs() || s.At != "" && s.At != steps.All && g.World.Node(s.At) == nil
	})
	if g.oneIn(6) {
		return spec.Step{HTTP: "PUT /v1/event/fire/" + pick(g, "deploy", "other"), At: g.member(), Body: "v2"}
	}
	g.nextRoute++
	return possible[g.nextRoute%len(possible)]
}
