package workload

import (
	"net/http"

	"github.com/hashicorp/consul/api"

	agentapi "tribune/impl/api"
	"tribune/scenarios/spec"
)

func upgradeCanaries() map[string]func(*run) {
	refusal := func(text string) error { return api.StatusError{Code: http.StatusBadRequest, Body: text} }
	return map[string]func(*run){
		"new features, too early": func(r *run) {
			r.Plan.Scenario.Upgrade = spec.Upgrade{From: "v1", Lacks: []string{spec.FeatureWriteRules}}
			(&featureProbe{Env: r.Env}).check("s1", nil)
		},
		"new features, unclear refusal": func(r *run) { (&featureProbe{Env: r.Env}).check("s1", refusal("invalid")) },
		"new features, refused again":   func(r *run) { (&featureProbe{Env: r.Env, works: true}).check("s1", refusal("upgrade")) },
		"new features, never enabled":   func(r *run) { (&featureProbe{Env: r.Env}).expectSuccess(0) },
		"new features, an old server is shut out": func(r *run) {
			r.Plan.Scenario.Upgrade = spec.Upgrade{From: "v1"}
			tags := map[string]string{"role": "consul", "dc": "dc1", "id": "id1", "port": "8300"}
			(&featureProbe{Env: r.Env}).checkAllIdentify("dc1", []agentapi.Member{{Name: "s1", Tags: tags}})
		},
	}
}
