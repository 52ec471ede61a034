package definition_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/hcl"

	"tribune/impl/api"
	"tribune/impl/api/definition"
)

var wantService = api.ServiceDefinition{
	ID: "web-1", Name: "web", Tags: []string{"a", "b"}, Address: "10.0.0.1", Port: 80, EnableTagOverride: true,
	Meta: map[string]string{"version": "2", "My_Key": "kept"}, Weights: &api.Weights{Passing: 5, Warning: 1},
	TaggedAddresses: map[string]api.ServiceAddress{"lan": {Address: "10.0.0.2", Port: 81}},
	Checks: []api.CheckDefinition{
		{CheckID: "up", HTTP: "http://localhost/", Interval: 10 * time.Second,
			Header: map[string][]string{"X-A": {"1", "2"}}, TLSSkipVerify: true},
		{Name: "script", ScriptArgs: []string{"sh", "-c", "true"}, Interval: time.Minute,
			DeregisterCriticalServiceAfter: time.Hour},
	},
}

func TestServiceInHCLAndBothSpellingsOfJSON(t *testing.T) {
	for name, text := range map[string]string{
		"hcl": `id = "web-1"
			name = "web"
			tags = ["a", "b"]
			address = "10.0.0.1"
			port = 80
			enable_tag_override = true
			meta { version = "2", My_Key = "kept" }
			weights { passing = 5, warning = 1 }
			tagged_addresses { lan { address = "10.0.0.2", port = 81 } }
			check { id = "up", http = "http://localhost/", interval = "10s", header { X-A = ["1", "2"] },
			tls_skip_verify = true }
			check { name = "script", args = ["sh", "-c", "true"], interval = "1m", deregister_critical_service_after = "1h" }
			connect { sidecar_service {} }`,
		"file": `{"id": "web-1", "name": "web", "tags": ["a", "b"], "address": "10.0.0.1", "port": 80,
		"enable_tag_override": true,
			"meta": {"version": "2", "My_Key": "kept"}, "weights": {"passing": 5, "warning": 1},
			"tagged_addresses": {"lan": {"address": "10.0.0.2", "port": 81}},
			"checks": [{"id": "up", "http": "http://localhost/", "interval": "10s", "header": {"X-A": ["1", "2"]},
			"tls_skip_verify": true},
			{"name": "script", "args": ["sh", "-c", "true"], "interval": "1m", "deregister_critical_service_after": "1h"}]}`,
		"api": `{"ID": "web-1", "Name": "web", "Tags": ["a", "b"], "Address": "10.0.0.1", "Port": 80,
		"EnableTagOverride": true, "Kind": "",
			"Meta": {"version": "2", "My_Key": "kept"}, "Weights": {"Passing": 5, "Warning": 1},
			"TaggedAddresses": {"lan": {"Address": "10.0.0.2", "Port": 81}}, "Connect": {"SidecarService": {}},
			"Checks": [{"CheckID": "up", "HTTP": "http://localhost/", "Interval": "10s", "Header": {"X-A": ["1", "2"]},
			"TLSSkipVerify": true},
			{"Name": "script", "Args": ["sh", "-c", "true"], "Interval": 60000000000, "DeregisterCriticalServiceAfter": "1h"}]}`,
	} {
		var tree map[string]any
		err := json.Unmarshal([]byte(text), &tree)
		from := definition.File
		switch name {
		case "hcl":
			err = hcl.Decode(&tree, text)
		case "api":
			from = definition.Body
		}
		if err != nil {
			t.Fatalf("parsing %s: %v", name, err)
		}
		got, err := definition.Service(tree, from)
		if err != nil {
			t.Errorf("Service(%s) failed: %v", name, err)
		}
		if diff := cmp.Diff(wantService, got); diff != "" {
			t.Errorf("Service(%s) differs (-want +got):\n%s", name, diff)
		}
	}
}

func TestErrorMessagesForFile(t *testing.T) {
	for text, want := range map[string]string{
		`{"Port": "80"}`:                                      `Port: "80" is not a whole number`,
		`{"Check": {"Interval": "soon"}}`:                     `"soon" is not a duration`,
		`{"Check": {"TTL": 30}}`:                              "30 is not a duration",
		`{"Checks": [{"Interval": "1s"}, {"Interval": 2.5}]}`: "2.5 is not a duration",
		`{"Check": {"DockerContainerID": 5}}`:                 "DockerContainerID: 5 is not a string",
		`{"EnableTagOverride": 1}`:                            "EnableTagOverride: 1 is neither true nor false",
		`{"Checks": [1]}`:                                     "1 is not an object",
		`{"Check": {"Interval": "1s", "Inter_vl": 1}}`:        `check: unknown key "Inter_vl" (did you mean "interval"?)`,
		`{"Weights": {"Passing": 1, "warn": 1}}`:              `unknown key "Weights.warn"`,
		`{"b_2": 1, "a_1": 1}`:                                `unknown key "a_1"`,
	} {
		var tree map[string]any
		if err := json.Unmarshal([]byte(text), &tree); err != nil {
			t.Fatal(err)
		}
		if _, err := definition.Service(tree, definition.File); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Service(%s): error = %v, want an error containing %q", text, err, want)
		}
	}
}

func TestUnknownFieldInBody(t *testing.T) {
	for text, want := range map[string]string{
		`{"Name": "web", "Cheks": []}`:                                  `json: unknown field "Cheks"`,
		`{"Name": "web", "Checks": [{"TTL": "1s"}, {"Time_To": "1s"}]}`: `json: unknown field "Time_To"`,
		`{"Name": "web", "Weights": {"Passing": 1, "Warn": 1}}`:         `json: unknown field "Weights.Warn"`,
		`{"Name": "web", "Kind": "", "Ports": [{"Port": 1}], "AI": {}, "SocketPath": "/s", "Locality": {},
		"Partition": "default",
			"Check": {"Name": "c", "ExposedPort": 1, "Shell": "sh", "Namespace": "default"}}`: "",
	} {
		var tree map[string]any
		if err := json.Unmarshal([]byte(text), &tree); err != nil {
			t.Fatal(err)
		}
		d, err := definition.Service(tree, definition.Body)
		if want == "" && (err != nil || d.Name != "web") || want != "" && (err == nil || err.Error() != want) {
			t.Errorf("Service(%s) = %+v, %v; want error %q (if empty: no error, and the name web)", text, d, err, want)
		}
	}
}

// Clients may send an empty "Check" in a body to mean no check, so it is dropped. An empty check in
// "Checks" or in a file is kept, and is rejected later by validation.
func TestEmptyCheckInBody(t *testing.T) {
	for _, c := range []struct {
		text   string
		from   definition.Source
		checks int
	}{
		{`{"Check": {}}`, definition.Body, 0}, {`{"Check": null}`, definition.Body, 0}, {`{"Check": {"TTL": ""}}`,
			definition.Body, 0},
		{`{"Check": {"TTL": "10s"}}`, definition.Body, 1}, {`{"Checks": [{}]}`, definition.Body, 1},
		{`{"check": {}}`, definition.File, 1},
	} {
		var tree map[string]any
		if err := json.Unmarshal([]byte(c.text), &tree); err != nil {
			t.Fatal(err)
		}
		if d, err := definition.Service(tree, c.from); err != nil || len(d.Checks) != c.checks {
			t.Errorf("Service(%s): checks = %+v, error = %v; want %d checks", c.text, d.Checks, err, c.checks)
		}
	}
}

func TestDefaultWeights(t *testing.T) {
	for text, want := range map[string][2]api.Weights{ // in a file, in a body
		`{"weights": {"passing": 5}}`:               {{Passing: 5, Warning: 1}, {Passing: 5}},
		`{"weights": {"warning": 0}}`:               {{Passing: 1}, {}},
		`{"weights": {"passing": 5, "warning": 0}}`: {{Passing: 5}, {Passing: 5}},
	} {
		var tree map[string]any
		if err := json.Unmarshal([]byte(text), &tree); err != nil {
			t.Fatal(err)
		}
		for i, from := range []definition.Source{definition.File, definition.Body} {
			if d, err := definition.Service(tree, from); err != nil || d.Weights == nil || *d.Weights != want[i] {
				t.Errorf("Service(%s, %d): weights = %+v, error = %v; want %+v", text, from, d.Weights, err, want[i])
			}
		}
	}
	var tree map[string]any
	err := hcl.Decode(&tree, "weights { passing = 5 }")
	if d, derr := definition.Service(tree, definition.File); err != nil || derr != nil ||
		*d.Weights != (api.Weights{Passing: 5, Warning: 1}) {
		t.Errorf("Service(): weights = %+v, errors %v, %v; want passing 5, warning 1", d.Weights, err, derr)
	}
}

func TestCheckInContainer(t *testing.T) {
	d, err := definition.Check(map[string]any{"docker_container_id": "db", "args": []any{"pg_isready"},
		"interval": "10s", "shell": "/bin/sh"}, definition.File)
	if err != nil || !slices.Equal(d.ScriptArgs, []string{"docker", "exec", "--", "db", "pg_isready"}) {
		t.Errorf("Check() = %+v, %v; want the command docker exec db pg_isready", d, err)
	}
}

func TestToleratedKeysDoNotCountAsErrors(t *testing.T) {
	connect := map[string]any{}
	for i := range 200 {
		connect[fmt.Sprint("unknown", i)] = true
	}
	got, err := definition.Service(map[string]any{"connect": connect, "name": "web", "port": 80}, definition.File)
	if err != nil || got.Name != "web" || got.Port != 80 {
		t.Errorf("Service() with 200 unknown keys in connect = %+v, %v; want web on port 80", got, err)
	}
}

func TestServiceMeshFieldsAreKept(t *testing.T) {
	var tree map[string]any
	if err := hcl.Decode(&tree, `name = "web-proxy"
		kind = "connect-proxy"
		socket_path = "/run/web.sock"
		locality { region = "eu", zone = "eu-1" }
		connect { native = true }
		proxy {
			destination_service_name = "web"
			upstreams { destination_name = "db", local_bind_port = 5000, config { max_conns = 3 } }
			config { local_port = 1 }
			unknown_mode = "x"
		}`); err != nil {
		t.Fatal(err)
	}
	got, err := definition.Service(tree, definition.File)
	if err != nil {
		t.Fatal(err)
	}
	want := api.ServiceDefinition{
		Name: "web-proxy", Kind: "connect-proxy", SocketPath: "/run/web.sock", Locality: &api.Locality{Region: "eu",
			Zone: "eu-1"}, Connect: &api.ServiceConnect{Native: true},
		Proxy: &api.ServiceProxy{
			DestinationServiceName: "web", Config: api.Verbatim(`{"local_port":1}`),
			Upstreams: api.Verbatim(`[{"Config":{"max_conns":3},"DestinationName":"db","LocalBindPort":5000}]`),
		},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Service() differs (-want +got):\n%s", diff)
	}
}
