package cli_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"tribune/impl/api"
)

func TestEvent(t *testing.T) {
	success := []string{`200 {"ID":"an-id"}`}
	checkAll(t, []cliCase{
		{line: "event -name deploy", responses: success, requests: []string{"PUT /v1/event/fire/deploy"},
			stdout: "Event ID: an-id\n"},
		{line: "event -name=deploy -node=^web -service=web -tag=v1 -datacenter=dc2 -token=t payload", responses: success,
			requests: []string{"PUT /v1/event/fire/deploy?dc=dc2&node=%5Eweb&service=web&tag=v1 as t payload"},
			stdout:   "Event ID: an-id\n"},
		{line: "event -name a b c", status: 1, stderr: "Error! Too many arguments (expected 0 or 1, got 2)\n"},
		{line: "event", status: 1, stderr: "Error! Event name is required\n"},
		{line: "event -name a -node (", status: 1, stderr: "Error! Failed to compile node filter expression: "},
		{line: "event -name a -service (", status: 1, stderr: "Error! Failed to compile service filter expression: "},
		{line: "event -name a -service s -tag (", status: 1, stderr: "Error! Failed to compile tag filter expression: "},
		{line: "event -name a -tag t", status: 1, stderr: "Error! Cannot provide tag filter without service filter\n"},
		{line: "event -name a", responses: []string{"413 too large"}, requests: []string{"PUT /v1/event/fire/a"},
			status: 1, stderr: "Error! Firing event: Unexpected response code: 413 (too large)"},
	})
}

func TestMaint(t *testing.T) {
	checks := `200 {"serfHealth":{"CheckID":"serfHealth"},
"_service_maintenance:web":{"CheckID":"_service_maintenance:web","Node":"n1","ServiceID":"web","Notes":"upgrade"},
"_node_maintenance":{"CheckID":"_node_maintenance","Node":"n1","Notes":"disk"}}`
	checkAll(t, []cliCase{
		{line: "maint", responses: []string{checks}, requests: []string{"GET /v1/agent/checks"},
			stdout: "Node:\n  Name:   n1\n  Reason: disk\n\nService:\n  ID:     web\n  Reason: upgrade\n\n"},
		{line: "maint", responses: []string{`200 {}`}, requests: []string{"GET /v1/agent/checks"}},
		{line: "maint -enable -reason disk", requests: []string{"PUT /v1/agent/maintenance?enable=true&reason=disk"},
			stdout: "Node maintenance is now enabled\n"},
		{line: "maint -disable", requests: []string{"PUT /v1/agent/maintenance?enable=false"},
			stdout: "Node maintenance is now disabled\n"},
		{line: "maint -enable -service web",
			requests: []string{"PUT /v1/agent/service/maintenance/web?enable=true&reason="},
			stdout:   "Service maintenance is now enabled for \"web\"\n"},
		{line: "maint -disable -service web", requests: []string{"PUT /v1/agent/service/maintenance/web?enable=false"},
			stdout: "Service maintenance is now disabled for \"web\"\n"},
		{line: "maint -enable -disable", status: 1, stderr: "Error! Only one of -enable or -disable may be provided\n"},
		{line: "maint -reason x", status: 1, stderr: "Error! Reason may only be provided with -enable\n"},
		{line: "maint -disable -reason x", status: 1, stderr: "Error! Reason may only be provided with -enable\n"},
		{line: "maint -service web", status: 1, stderr: "Error! Service requires either -enable or -disable\n"},
		{line: "maint now", status: 1, stderr: "Error! Too many arguments (expected 0, got 1)\n"},
		{line: "maint -enable -service none", responses: []string{"404 Unknown service"},
			requests: []string{"PUT /v1/agent/service/maintenance/none?enable=true&reason="}, status: 1,
			stderr: "404 (Unknown service)"},
	})
}

func TestMonitor(t *testing.T) {
	endedError := "Error! Remote side ended the monitor"
	checkAll(t, []cliCase{
		{line: "monitor", responses: []string{"200 one\n\ntwo\n"},
			requests: []string{"GET /v1/agent/monitor?loglevel=INFO"}, stdout: "one\n \ntwo\n", status: 1,
			stderr: endedError},
		{line: "monitor -log-level debug -log-json", responses: []string{"200 {}\n"},
			requests: []string{"GET /v1/agent/monitor?logjson=true&loglevel=debug"}, stdout: "{}\n", status: 1,
			stderr: endedError},
		{line: "monitor -log-level loud", responses: []string{"400 Unknown log level: loud"},
			requests: []string{"GET /v1/agent/monitor?loglevel=loud"}, status: 1,
			stderr: "Error! Starting monitor: Unexpected response code: 400 (Unknown log level: loud)"},
		{line: "monitor now", status: 1, stderr: "Error! Too many arguments (expected 0, got 1)\n"},
	})
}

func TestReload(t *testing.T) {
	requests := []string{"PUT /v1/agent/reload"}
	checkAll(t, []cliCase{
		{line: "reload", requests: requests, stdout: "Configuration reload triggered\n"},
		{line: "reload", responses: []string{"500 line 3: no"}, requests: requests, status: 1,
			stderr: "Error! Reloading: Unexpected response code: 500 (line 3: no)"},
		{line: "reload now", status: 1, stderr: "Error! Too many arguments (expected 0, got 1)\n"},
	})
}

// serviceFiles returns a directory with definitions of services, valid and invalid ones.
func serviceFiles(t *testing.T) string {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"one.json": `{"service": {"name": "web", "tags": ["a"], "check": {"args": ["true"], "interval": "10s", ` +
			`"DeregisterCriticalServiceAfter": "90m"}}}`,
		"two.hcl": `services {
			id = "web-1"
			name = "web"
			port = 80
			enable_tag_override = true
			meta { rack = "r1" }
			tagged_addresses { lan { address = "10.0.0.1" port = 81 } }
			weights { passing = 5 warning = 1 }
			checks = [{ id = "up" http = "http://localhost" tls_skip_verify = true header { x-a = ["b"] } }]
		}
		services { name = "db" }`,
		"unknown.json": `{"service": {"name": "web", "prot": 1}}`,
		"agent.json":   `{"datacenter": "dc1", "check": {"name": "disk", "ttl": "1m"}, "service": {"name": "db"}}`,
		"agent.hcl":    "server = true\nservices { name = \"db\" }",
		"wrong.json":   "{\"datacenter\": \"dc1\",\n\"service\": {\"name\": \"web\", \"port\": \"http\"}}",
		"setting.hcl":  "service { name = \"web\" }\ndatacentre = \"dc1\"",
		"empty.json":   `{}`,
		"noname.hcl":   `service { port = 1 }`,
		"port.hcl":     `service { name = "db", address = "10.0.0.1:80" }`,
		"broken.hcl":   `service {`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestServices(t *testing.T) {
	dir := serviceFiles(t)
	registrations := func(bodies ...string) (all []string) {
		for _, b := range bodies {
			var d api.ServiceDefinition // a round trip through this type adds the omitted fields
			if err := json.Unmarshal([]byte(b), &d); err != nil {
				t.Fatal(err)
			}
			body, _ := json.Marshal(d)
			all = append(all, "PUT /v1/agent/service/register "+string(body)+"\n")
		}
		return all
	}
	web := `{"Name":"web","Tags":["a"],"Checks":[{"ScriptArgs":["true"],"Interval":10000000000,` +
		`"DeregisterCriticalServiceAfter":5400000000000}]}`
	web1 := `{"ID":"web-1","Name":"web","Port":80,"TaggedAddresses":{"lan":{"Address":"10.0.0.1","Port":81}},` +
		`"EnableTagOverride":true,"Meta":{"rack":"r1"},"Weights":{"Passing":5,"Warning":1},"Check":null,` +
		`"Checks":[{"CheckID":"up","HTTP":"http://localhost","Header":{"x-a":["b"]},"TLSSkipVerify":true}]}`
	const db = `{"Name":"db","Check":null,"Checks":null}`
	checkAll(t, []cliCase{
		{line: "services register -name web", requests: registrations(`{"Name":"web","Check":null,"Checks":null}`),
			stdout: "Registered service: web\n"},
		{line: "services register -name web -id w1 -address 10.0.0.1 -port 80 -tag a -tag b -meta k=v=w -meta l= " +
			"-tagged-address lan=10.0.0.2:81 -tagged-address wan=example.com",
			requests: registrations(`{"ID":"w1","Name":"web","Tags":["a","b"],"Port":80,"Address":"10.0.0.1",` +
				`"TaggedAddresses":{"lan":{"Address":"10.0.0.2","Port":81},"wan":{"Address":"example.com","Port":0}},` +
				`"Meta":{"k":"v=w","l":""},"Check":null,"Checks":null}`),
			stdout: "Registered service: web\n"},
		{line: "services register " + dir + "/one.json " + dir + "/two.hcl", requests: registrations(web, web1, db),
			stdout: "Registered service: web\nRegistered service: web\nRegistered service: db\n"},
		{line: "services register " + dir + "/agent.json " + dir + "/agent.hcl", requests: registrations(db, db),
			stdout: "Registered service: db\nRegistered service: db\n"},
		{line: "services register " + dir + "/unknown.json", status: 1, stderr: "Error! Reading definitions: " + dir +
			"/unknown.json: line 1: service \"web\": unknown key \"prot\" (did you mean \"port\"?)\n"},
		{line: "services register " + dir + "/wrong.json", status: 1,
			stderr: `wrong.json: line 2: service "web": port: "http" is not a whole number`},
		{line: "services register " + dir + "/setting.hcl", status: 1, stderr: "Error! Reading definitions: " + dir +
			"/setting.hcl: line 2: unknown key \"datacentre\" (did you mean \"datacenter\"?)\n"},
		{line: "services register " + dir + "/empty.json", status: 1,
			stderr: "Error! No service is defined in " + dir + "/empty.json\n"},
		{line: "services register " + dir + "/noname.hcl", status: 1, stderr: `noname.hcl: service "": Missing service name`},
		{line: "services register " + dir + "/broken.hcl", status: 1, stderr: "broken.hcl: "},
		{line: "services register " + dir + "/none.hcl", status: 1, stderr: "none.hcl: no such file"},
		{line: "services register -name web " + dir + "/one.json", status: 1,
			stderr: "Error! Options that describe a service cannot be given with files\n"},
		{line: "services register", status: 1, stderr: "Error! Service registration requires -name or a file\n"},
		{line: "services register -name web -meta k", status: 1, stderr: `"k" is not KEY=VALUE`},
		{line: "services register -name web -tagged-address lan=a:b", status: 1, stderr: `"b" is not a port`},
		{line: "services register -name web -address 10.0.0.1:80", status: 1, stderr: `"10.0.0.1:80" includes a port`},
		{line: "services register -name web -address [::1]:80", status: 1, stderr: "includes a port"},
		{line: "services register -name web -address db.example.com:80", status: 1, stderr: "includes a port"},
		{line: "services register -name web -address 10.0.0.256", status: 1, stderr: "not a valid IPv4 address"},
		{line: "services register -name web -tagged-address lan_ipv4=[::1]:80", status: 1, stderr: "other IP version"},
		{line: "services register -name web -tagged-address wan_ipv6=10.0.0.1", status: 1, stderr: "other IP version"},
		{line: "services register " + dir + "/one.json " + dir + "/port.hcl", status: 1, stderr: "includes a port"},
		{line: "services register -name web -address ::1 -tagged-address lan_ipv4=db -tagged-address lan_ipv6=::1",
			requests: registrations(`{"Name":"web","Address":"::1","TaggedAddresses":{"lan_ipv4":{"Address":"db","Port":0},` +
				`"lan_ipv6":{"Address":"::1","Port":0}},"Check":null,"Checks":null}`),
			stdout: "Registered service: web\n"},
		{line: "services register -name web", responses: []string{"400 no"},
			requests: registrations(`{"Name":"web","Check":null,"Checks":null}`), status: 1,
			stderr: "Error! Registering service \"web\": "},

		{line: "services deregister -id w1", requests: []string{"PUT /v1/agent/service/deregister/w1"},
			stdout: "Deregistered service: w1\n"},
		{line: "services deregister " + dir + "/two.hcl", requests: []string{"PUT /v1/agent/service/deregister/web-1",
			"PUT /v1/agent/service/deregister/db"}, stdout: "Deregistered service: web-1\nDeregistered service: db\n"},
		{line: "services deregister", status: 1, stderr: "Error! Service deregistration requires either -id or files\n"},
		{line: "services deregister -id a " + dir + "/two.hcl", status: 1,
			stderr: "Error! Service deregistration requires either -id or files\n"},
		{line: "services deregister -id none", responses: []string{"404 Unknown service ID"},
			requests: []string{"PUT /v1/agent/service/deregister/none"}, status: 1, stderr: "404 (Unknown service ID)"},
	})
}

func TestServicesFromDirectory(t *testing.T) {
	withLocalAgent(t, func(a *localAgent) {
		err := os.Mkdir("/defs", 0o700)
		for name, text := range map[string]string{
			"a.json":   `{"service": [{"name": "a", "weights": [{"passing": 2}]}]}`,
			"b.hcl":    `service { name = "b", check { name = "single", ttl = "1h" }, checks { name = "listed", ttl = "1h" } }`,
			"node.hcl": `log_level = "warn"`,
			"README":   "no configuration",
		} {
			err = errors.Join(err, os.WriteFile("/defs/"+name, []byte(text), 0o600))
		}
		if err != nil {
			a.Fatal(err)
		}
		a.wantOutput("services register /defs", "Registered service: a\nRegistered service: b\n")
		if checks := a.agent.Local().Checks(); len(checks) != 2 || checks[0].Name != "listed" {
			a.Errorf("Checks() after services register = %+v, want 2 checks, the first named \"listed\"", checks)
		}
		a.wantOutput("services deregister /defs", "Deregistered service: a\nDeregistered service: b\n")
	})
}
