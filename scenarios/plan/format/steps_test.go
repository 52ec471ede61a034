package format_test

import (
	"reflect"
	"strings"
	"testing"

	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/stepwise"
)

func TestInvalidSteps(t *testing.T) {
	const valid = "steps:\n  - {wait: 1s}\n"
	for text, want := range map[string]string{
		"  - {at: s1}":                           "x.yaml:3: step 2: a step needs one of the keys",
		"  - {http: /v1/kv/a}":                   "http takes a method and a path",
		"  - {http: GET /%zz}":                   "invalid URL escape",
		"  - {http: GET /, dns: a}":              "a step with http cannot have dns",
		"  - {http: PUT /, body: {Name: a}}":     "put JSON in single quotes",
		"  - {http: PUT /, at: all}":             `at: "all" is not one of`,
		"  - {http: GET /, at: a1}":              `at: "a1" is not one of`,
		"  - {http: GET /, cut: response}":       "needs a request at a client agent",
		"  - {http: 'GET /{{s.ID}}'}":            "{{s}} needs an earlier step with save: s",
		"  - {do: restrat}":                      `did you mean "restart"`,
		"  - {do: reload, file: ../a.hcl}":       "file takes a name",
		"  - {do: restart, File: a.hcl}":         "file needs a body",
		"  - {http: GET /, want: ''}":            "want is empty",
		"  - {http: GET /, token: ''}":           "token is empty",
		"  - {http: GET /, status: 0}":           "status takes an HTTP status",
		"  - {do: rotate-key, interrupt: a1}":    `interrupt: "a1" is not one of`,
		"  - {do: jump}":                         "jump needs by",
		"  - {do: rotate-token}":                 "needs stepwise: {acls: true}",
		"  - {dns: a.consul SVR}":                `"SVR" is neither a type`,
		"  - {serve: tcp, answer: warning}":      "is not one of passing, critical",
		"  - {wait: 25h}":                        "may wait for 24h",
		"  - {do: stop}\nstepwise: {models: on}": "cannot be combined with do: stop",
		"faults: [{kind: kill, target: s1}]":     `x.yaml:3: a fault of kind "kill" cannot be combined with steps`,
		"agent: {mixed: true}":                   "agent.mixed cannot be combined with steps",
		"stepwise: {kinds: [dns]}":               "dns needs topology.agents",
		"stepwise: {kinds: [kyes]}":              `did you mean "keys"`,

		"  - {http: GET /, save: s}\n  - {http: 'GET /{{ s.ID }}'}":                 "{{ s.ID }} is no variable",
		"  - {http: PUT /, body: model}\nstepwise: {generate: 1}":                   `"model" marks the objects`,
		"  - {do: reload, file: a.hcl, body: '\"own-x\"'}\nstepwise: {generate: 1}": `"own-" marks the objects`,
	} {
		if _, err := format.Parse("x.yaml", []byte(valid+text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) = %v, want an error with %q", valid+text, err, want)
		}
	}
}

func TestStepsSurviveAFile(t *testing.T) {
	s := spec.Defaults()
	s.Steps = []spec.Step{{Do: "reload", File: "emptied.hcl"}}
	for _, body := range []string{`{"a": "b\n\\"}`, `it's "x"`, "a\r\n\x1b[0m", "<é\u2028\"\\", " ", "\"\u00a0\"", "007", "# \"a\": ["} {
		s.Steps = append(s.Steps, spec.Step{HTTP: "PUT /v1/kv/a%20b?cas=0", Body: body})
	}
	text := format.Write(s, "")
	if got, err := format.Parse("x.yaml", text); err != nil || !reflect.DeepEqual(got.Steps, s.Steps) {
		t.Errorf("Parse(%s) = %+v, %v; want the steps %+v", text, got, err, s.Steps)
	}
}

func TestDocsListEachKindOfStep(t *testing.T) {
	_, text, _ := strings.Cut(scenarioReference(t), "\n## Steps\n")
	for _, k := range stepwise.Kinds() {
		if !strings.Contains(text, "`"+k.Name+"`") {
			t.Errorf("docs/reference/scenario-keys.md lacks the kind %s under Steps", k.Name)
		}
	}
}
