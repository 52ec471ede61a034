package stepwise_test

import (
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/internal/testsim"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/runner"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
	"tribune/sim/launch"
)

func parse(t *testing.T, text string) spec.Scenario {
	t.Helper()
	s, err := format.Parse("x.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return *s
}

const header = "topology: {servers: 1, agents: 1}\nstepwise: {models: true}\nseed: 1\nsteps:\n  - "

// The canaries act behind the back of the models, or ask for what a correct agent does not promise.
func TestLongEachCheckRejectsItsCanary(t *testing.T) {
	testenv.Long(t)
	for invariant, c := range map[string]struct {
		steps []string
		want  string
	}{
		"step":              {[]string{"{http: GET /v1/kv/a}"}, "step 1\nsent: GET /v1/kv/a\ngot:  status 404\nwant: status 200"},
		"reference model":   {[]string{"{http: 'PUT /v1/kv/model/a?pretty'}"}, "then GET /v1/kv/model/?recurse= at s1: the status is 200"},
		"model of an agent": {[]string{`{do: reload, at: a1, file: x.hcl, body: 'service { name = "own-x" }'}`}, `"own-x": it exists`},
		"model of DNS": {[]string{`{do: reload, at: a1, file: x.hcl, body: 'dns_config { soa { retry = 1 } }'}`,
			"{dns: consul SOA, at: a1}"}, "3600 1 86400"},
		"neutral step": {[]string{`{do: reload, file: x.hcl, body: 'http_config { block_endpoints = ["/v1/agent/version"] }'}`,
			"{do: restart}"}, "then GET /v1/agent/version at s1: status 403"},
		"nothing left running": {[]string{`{do: reload, file: x.hcl, body: 'check { name = "kept", ttl = "1h" }'}`},
			"goroutines of s1 in local/check."},
		"same answer":   {[]string{"{http: GET /v1/agent/self, at: all}"}, "as at the leader"},
		"watcher wakes": {[]string{"{watch: '/v1/kv/a?wait=1s'}", "{wait: 2s}"}, "returned early"},
	} {
		t.Run(invariant, func(t *testing.T) {
			all := c.steps
			if invariant != "nothing left running" { // that is checked after the last step
				all = append(all, "{wait: 1s}")
			}
			s := parse(t, header+strings.Join(all, "\n  - "))
			r, err := runner.Run(t.Context(), testsim.Binary(t), runner.Order{Scenario: s, Seed: 1}, launch.Perturb{}, runner.Listener{})
			if err != nil {
				t.Fatal(err)
			}
			if v := r.Violations; r.OK() || len(v) != 1 || v[0].Invariant != invariant || !strings.Contains(v[0].Text, c.want) {
				t.Errorf("violations = %+v, want one of this invariant with %q", v, c.want)
			}
			if got := len(r.Stepped.Steps); got != len(c.steps) {
				t.Errorf("the run took %d steps, want it to stop at step %d", got, len(c.steps))
			}
		})
	}
}

// The models do not know of the first step, so the first generated request for a key fails.
func TestShrinkWritesOutGeneratedSteps(t *testing.T) {
	s := parse(t, header+`{do: restart, at: a1, file: x.hcl, body: 'http_config { block_endpoints = ["/v1/kv/model/"] }'}`)
	s.Stepwise.Generate, s.Stepwise.Kinds = 1000, []string{"sessions"}
	small, r, err := search.Shrinking{Binary: testsim.Binary(t)}.Shrink(t.Context(), s)
	if err != nil || r.OK() || small.StepCount() != 2 || !strings.Contains(small.Steps[1].HTTP, "/v1/kv/model/") {
		t.Errorf("Shrink() = %v and\n%swant a failure in two written steps", err, format.Write(small, ""))
	}
}

// Without the write, the read would fail with any agent.
func TestShrinkKeepsTheStepsBeforeAnExpectation(t *testing.T) {
	const steps = `{http: 'PUT /v1/kv/a?flags=7'}
  - {http: GET /v1/kv/a, want: '[{"Flags": 8}]'}`
	for _, models := range []bool{false, true} {
		s := parse(t, header+steps)
		s.Stepwise.Models = models
		small, r, err := search.Shrinking{Binary: testsim.Binary(t)}.Shrink(t.Context(), s)
		if v := r.Violations; err != nil || len(v) != 1 || !strings.Contains(v[0].Text, "Flags is 7") {
			t.Errorf("with models %t: Shrink() = %v, the violations %+v and\n%swant the failure \"Flags is 7\"",
				models, err, v, format.Write(small, ""))
		}
	}
}

// Storms found these false alarms.
func TestLongCorrectAgentPasses(t *testing.T) {
	testenv.Long(t)
	const (
		secret = "5e000001-0000-4000-8000-000000000000"
		token  = `{http: PUT /v1/acl/token, body: '{"AccessorID": "ca000001-0000-4000-8000-000000000000", "SecretID": "` + secret +
			`", "Description": "model-1", "ExpirationTTL": "1m0s", "ServiceIdentities": [{"ServiceName": "model-web"}]}'}`
	)
	for name, steps := range map[string][]string{
		"token has expired by the client's clock": {token, "{do: jump, at: a1, by: 3h}",
			"{http: GET /v1/catalog/services, at: all, token: " + secret + "}"},
		"expired token is not deleted yet": {token, "{watch: /v1/acl/tokens}", "{wait: 1m}"},
		"token changes while a query is retried": {token, "{watch: /v1/catalog/node/a1, at: a1, token: " + secret + "}",
			"{do: kill}", `{http: PUT /v1/acl/token/ca000001-0000-4000-8000-000000000000, body: '{"Description": "model-2"}'}`},
		"token expires in a clock jump":                {token, "{watch: /v1/catalog/nodes, token: " + secret + "}", "{do: jump, at: servers, by: 3h}"},
		"token expires just before the clocks go back": {token, "{wait: 59978ms}", "{do: jump, at: servers, by: -3h}"},
		"response names a setting of its agent": {`{do: restart, at: a1, file: settings.hcl, body: 'acl { down_policy = "deny" }'}`,
			"{http: 'GET /v1/acl/token/00000000-0000-0000-0000-000000000002?expanded=true', at: all}"},
		"built-in policies": {"{http: GET /v1/acl/policy/name/global-management}",
			"{http: GET /v1/acl/policy/name/builtin/global-read-only}", "{http: GET /v1/acl/policy/00000000-0000-0000-0000-000000000001}"},
		"restore undoes a setting": {"{http: GET /v1/snapshot, save: s}",
			`{do: reload, at: a1, file: settings.hcl, body: 'node_meta { row = "seven" }'}`,
			"{http: PUT /v1/snapshot, body: '{{s}}'}", "{do: reload, at: a1}"},
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, header+strings.Join(steps, "\n  - "))
			s.Stepwise.ACLs = true
			for seed := uint64(1); seed <= 3; seed++ {
				r, err := runner.Run(t.Context(), testsim.Binary(t), runner.Order{Scenario: s, Seed: seed}, launch.Perturb{}, runner.Listener{})
				if err != nil || !r.OK() {
					t.Errorf("seed %d: Run() = %v with the violations %+v, want none", seed, err, r.Violations)
				}
			}
		})
	}
}
