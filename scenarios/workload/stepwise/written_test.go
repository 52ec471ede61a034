package stepwise_test

import (
	"strings"
	"testing"

	"tribune/internal/testsim"
	"tribune/scenarios/runner"
	"tribune/sim/launch"
)

func TestWrittenStepsDoWhatTheySay(t *testing.T) {
	const (
		one       = "topology: {servers: 1}"
		three     = "topology: {servers: 3}"
		generated = "topology: {servers: 1, agents: 1}\nstepwise: {generate: 1, kinds: [keys], acls: true}"
		stop      = "{do: stop, at: follower}"
	)
	for name, c := range map[string]struct {
		settings string
		steps    []string
		failure  string // a part of the violation; empty if the run passes
		shell    string // a part of the last line for the shell
	}{
		"stop takes another follower each time": {
			settings: three,
			steps:    []string{stop, stop, "{http: PUT /v1/kv/a, status: 500}", "{do: stop}"},
			failure:  "step 4\nsent: stop\ngot:  no server leads",
		},
		"start undoes stop": {
			settings: three,
			steps: []string{"{do: stop}", "{wait: 10s}", stop, "{do: start}", "{do: start, at: follower}",
				"{http: GET /v1/agent/version, at: s1}", "{http: GET /v1/agent/version, at: s2}", "{http: GET /v1/agent/version, at: s3}"},
		},
		"a body is shown as sent": {
			settings: one,
			steps:    []string{`{http: PUT /v1/session/create, body: '{"Name":""}', status: 400}`},
			failure:  "sent: PUT /v1/session/create `{\"Name\":\"\"}`",
			shell:    `{"Name":""}`,
		},
		"a missing field sends nothing": {
			settings: generated,
			steps:    []string{"{http: PUT /v1/session/create, save: s}", "{http: 'PUT /v1/kv/a?acquire={{s.Session}}'}"},
			failure:  "sent: nothing; the step is PUT /v1/kv/a?acquire={{s.Session}}",
			shell:    "# not taken",
		},
		"a response stays whole": {
			settings: one,
			steps:    []string{"{http: PUT /v1/kv/a, body: 'have 1, want 2'}", "{http: 'GET /v1/kv/a?raw', want: three}"},
			failure:  "`have 1, want 2`\nwant: a body with \"three\"",
		},
		"the models leave other names alone": {
			settings: generated,
			steps: []string{`{do: reload, at: a1, file: web.hcl, body: 'service { name = "markdown-api" }'}`,
				`{http: PUT /v1/agent/service/register, at: a1, body: '{"Name": "my-own-api", "Tags": ["known-good"]}'}`,
				`{http: PUT /v1/acl/policy, body: '{"Name": "readers"}'}`, "{http: GET /v1/acl/policy/name/readers}"},
		},
		"a read at all may have a mode": {
			settings: "topology: {servers: 1, agents: 1}",
			steps: []string{"{http: 'GET /v1/catalog/services?stale', at: all}", "{http: 'GET /v1/catalog/services?cached', at: all}",
				"{http: 'GET /v1/catalog/services?consistent', at: all}", "{http: 'GET /v1/catalog/services?max_stale=5s', at: all}"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, c.settings+"\nsteps:\n  - "+strings.Join(c.steps, "\n  - "))
			r, err := runner.Run(t.Context(), testsim.Binary(t), runner.Order{Scenario: s, Seed: 1}, launch.Perturb{}, runner.Listener{})
			if err != nil {
				t.Fatal(err)
			}
			failure := ""
			for _, v := range r.Violations {
				failure += v.Text
			}
			if r.OK() != (c.failure == "") || !strings.Contains(failure, c.failure) {
				t.Errorf("Run() has OK() = %t and the failure %q, want %q", r.OK(), failure, c.failure)
			}
			if last := r.Stepped.Shell[len(r.Stepped.Shell)-1]; !strings.Contains(last, c.shell) {
				t.Errorf("the last line for the shell is %q, want one with %q", last, c.shell)
			}
		})
	}
}
