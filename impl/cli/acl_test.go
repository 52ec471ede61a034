package cli_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"tribune/impl/acl/jwttest"
	"tribune/impl/config"
)

const (
	managementSecret = "11111111-2222-4333-8444-555555555555"
	testAccessor     = "99619add-37ad-2833-5374-4a063fda34d0"
)

// withACLs runs a test with an agent whose ACLs are bootstrapped.
func withACLs(t *testing.T, f func(*localAgent)) {
	t.Setenv("CONSUL_HTTP_TOKEN", managementSecret)
	withLocalAgent(t, func(a *localAgent) {
		a.mustRun("acl bootstrap " + managementSecret)
		f(a)
	}, func(c *config.Config) { c.ACL.Enabled, c.ACL.DefaultPolicy = true, "deny" })
}

func (a *localAgent) mustRun(line string) string {
	a.Helper()
	status, stdout, stderr := a.run(line, 0)
	if status != 0 {
		a.Errorf("tribune %s: status %d, want 0\n%s", line, status, stderr)
	}
	return stdout
}

func (a *localAgent) writeFile(name, content string) {
	a.Helper()
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		a.Fatal(err)
	}
}

// TestACLCommandsMatchConsul replays commands that were recorded with Consul 1.21.
func TestACLCommandsMatchConsul(t *testing.T) {
	recording, err := os.ReadFile("testdata/acl-consul.txt")
	if err != nil {
		t.Fatal(err)
	}
	variableText := regexp.MustCompile(`[0-9a-f][0-9a-f-]{31,}|\d{4}-\d\d-\d\d[T ][\d:.]+|ndex"?: \d+|"Hash": .*`)
	withACLs(t, func(a *localAgent) {
		a.writeFile("/data/rules.hcl", `key_prefix "x/" { policy = "read" }`)
		for _, m := range regexp.MustCompile(`(?s)\$ consul (.*?)\n(.*?)exit (\d)`).FindAllStringSubmatch(string(recording), -1) {
			line, want, wantStatus := m[1], m[2], int(m[3][0]-'0')
			status, got, stderr := a.run(line, 0)
			if status != 0 {
				got = strings.SplitAfter(stderr, "\n")[0] // only the first line must match: Tribune may add a hint
			}
			if status != wantStatus ||
				variableText.ReplaceAllString(got, "X") != variableText.ReplaceAllString(want, "X") {
				a.Errorf("tribune %s: status %d and\n%s\nwant %d and\n%s", line, status, got, wantStatus, want)
			}
		}
	})
}

func TestACLUpdates(t *testing.T) {
	const update = "acl token update -accessor-id 99619 "
	withACLs(t, func(a *localAgent) {
		a.writeFile("/data/t.hcl",
			"\ufeffTemplatedPolicy \"builtin/node\" { Name = \"n1\" }\r\nTemplatedPolicy \"builtin/dns\" {}\r\n")
		a.writeFile("/data/t.json", `{"TemplatedPolicy": {"builtin/service": [{"Name": "s1"}, {"Name": "s2"}]}}`)
		// The words are counted in the whole output, so none may look like a part of a random ID, as "db" does.
		for _, step := range []struct{ line, present, absent string }{
			{`acl policy create -name one -description kept -valid-datacenter east -rules operator="read"`, "kept east", ""},
			{`acl policy update -name one -rules keyring="read"`, "kept east keyring", "operator"},
			{`acl policy update -name one -description=`, "east keyring", "kept"},
			{`acl policy update -name one -no-merge -rules mesh="read"`, "one mesh", "east keyring"},
			{`acl policy update -id global-management -name root`, "root", "global-management"},
			{`acl policy create -name two`, "two", ""},
			{"acl policy list", "one: two: root:", "mesh"},

			{"acl role create -name ops -policy-name one -templated-policy-file /data/t.hcl", "one n1 builtin/dns", ""},
			{"acl role update -name ops -policy-name two -policy-name one", "one two n1", ""},
			{"acl role update -name ops -replace-templated-policy-file /data/t.json", "one s1 s2", "n1"},
			{"acl role update -name ops -no-merge -service-identity web:east,west", "web east, west", "one s1"},
			{"acl role update -name ops -service-identity mail", "web east, west mail", ""},
			{"acl role update -name ops -service-identity web:north -service-identity web:south", "north south mail", "east west"},
			{"acl role update -name ops -no-merge -service-identity web", "web", "north south"},
			{"acl role read -name ops", "web", ""},

			{"acl token create -accessor " + testAccessor + " -description kept -expires-ttl 1h -policy-name one", "Expiration", ""},
			{update + "-role-name ops", "kept one ops Expiration", ""},
			{update + "-policy-name two", "two ops", "one"},
			{update + "-append-policy-name one", "one two", ""},
			{update + "-merge-policies -policy-id global-management", "one two root", ""},
			{update + "-append-templated-policy builtin/node -var name:n2", "n2 one", ""},
			{update + "-replace-templated-policy builtin/dns -policy-name one", "builtin/dns", "n2 two"},
			{"acl token read -id 99619 -expanded", `mesh="read" "web-sidecar-proxy" extend-cache`, ""},
			{"acl token clone -accessor-id 99619 -description copy", "copy ops Expiration", testAccessor},
			{"acl token update -accessor-id anonymous -policy-name two", "anonymous two", ""},

			{"acl token delete -accessor-id 99619", "Token " + testAccessor, ""},
			{"acl role delete -name ops", "Role deleted", ""},
			{"acl policy delete -name one", "Policy deleted", ""},
			{"acl token list", "copy two " + managementSecret, "ops one " + testAccessor},
			{"acl templated-policy read -name builtin/service -meta", "name:VALUE Schema: sidecar-proxy", ""},
			{"acl templated-policy preview -name builtin/dns", "query_prefix", ""},
		} {
			out := a.mustRun(step.line)
			for words, want := range map[string]int{step.present: 1, step.absent: 0} {
				for word := range strings.FieldsSeq(words) {
					if n := strings.Count(out, word); n != want {
						a.Errorf("tribune %s printed %q %d times, want %d:\n%s", step.line, word, n, want, out)
					}
				}
			}
		}
	})
}

func TestConcurrentACLUpdates(t *testing.T) {
	const hosts = 5
	withACLs(t, func(a *localAgent) {
		key := jwttest.NewKey(t, "k", jose.ES256)
		a.writeFile("/data/method.json", fmt.Sprintf(`{"JWTValidationPubKeys": [%q]}`, key.PEM()))
		a.mustRun("acl auth-method create -name m -type jwt -config @/data/method.json")
		a.mustRun("acl policy create -name p")
		a.mustRun("acl role create -name r")
		rule := strings.Fields(a.mustRun("acl binding-rule create -method m -bind-name web"))[1]
		for _, line := range []string{
			"acl token update -accessor-id anonymous -append-service-identity host%d",
			"acl role update -name r -service-identity host%d",
			"acl policy update -name p -description host%d",
			"acl auth-method update -name m -description host%d",
			"acl binding-rule update -id " + rule + " -description host%d",
		} {
			var wg sync.WaitGroup
			for i := range hosts {
				wg.Go(func() { a.mustRun(fmt.Sprintf(line, i)) })
			}
			wg.Wait()
		}
		for _, line := range []string{"acl token read -accessor-id anonymous", "acl role read -name r"} {
			if out := a.mustRun(line); strings.Count(out, "host") != hosts {
				a.Errorf("tribune %s printed\n%s\nwant the identities of all %d hosts", line, out, hosts)
			}
		}
	})
}

func TestACLUpdateGivesUpAndKeepsItsInput(t *testing.T) {
	const policy = "/v1/acl/policy/" + testAccessor
	c := cliCase{line: "acl policy update -rules - -id " + testAccessor, stdin: "rules", status: 1, stderr: "cas index 20 is stale"}
	for index := 1; index <= 20; index++ {
		c.responses = append(c.responses, "200 {}", fmt.Sprintf(`200 {"ID":%q,"ModifyIndex":%d}`, testAccessor, index),
			fmt.Sprintf("400 cas index %d is stale: the object was modified at index %d", index, index+1))
		c.requests = append(c.requests, "GET /v1/acl/replication", "GET "+policy, fmt.Sprintf(
			`PUT %s?cas=%d {"ID":%q,"Name":"","Description":"","Rules":"rules","Datacenters":null,"Hash":null,`+
				`"CreateIndex":0,"ModifyIndex":%[2]d}`+"\n", policy, index, testAccessor))
	}
	c.check(t)
}

func TestACLRequests(t *testing.T) {
	const policy = "/v1/acl/policy/" + testAccessor
	checkAll(t, []cliCase{
		{line: "acl policy update -description new -id " + testAccessor,
			responses: []string{`200 {"SourceDatacenter":"east"}`, `200 {"ID":"` + testAccessor + `","ModifyIndex":5}`, "400 changed"},
			requests: []string{"GET /v1/acl/replication", "GET " + policy + "?dc=east", "PUT " + policy + `?cas=5 {"ID":"` + testAccessor +
				`","Name":"","Description":"new","Rules":"","Datacenters":null,"Hash":null,"CreateIndex":0,"ModifyIndex":5}` + "\n"},
			status: 1, stderr: "400 (changed)"},
		{line: "acl set-agent-token recovery -", stdin: "\xff\xfes\x00\r\x00\n\x00",
			requests: []string{`PUT /v1/agent/token/agent_recovery {"Token":"s"}` + "\n"},
			stdout:   "ACL token \"recovery\" set successfully\n"},
		{line: "acl token delete -accessor-id a", responses: []string{`200 [{"AccessorID":"a1"},{"AccessorID":"a2"}]`},
			requests: []string{"GET /v1/acl/tokens"}, status: 1, stderr: "not unique"},
	})
}

func TestACLUsageErrors(t *testing.T) {
	for line, want := range map[string]string{
		"acl bootstrap -format yaml":                                         "expected pretty or json",
		"acl bootstrap hunter2":                                              "must be a UUID or a file",
		"acl bootstrap -":                                                    "no secret",
		"acl set-agent-token agent -":                                        "no secret",
		"acl token create -policy-name a b -expires-ttl 1h":                  `argument "b"`,
		"acl token create -node-identity n":                                  "expected NAME:DC",
		"acl token create -service-identity web:":                            "expected NAME or",
		"acl token create -policy-id ''":                                     "must not be empty",
		"acl token create -var web":                                          "expected a single name:VALUE",
		"acl token create -templated-policy-file testdata/token":             "Parsing testdata/token",
		"acl policy create -name a -rules @none":                             "Error loading rules",
		"acl role read":                                                      "-id or -name",
		"acl auth-method create -type jwt":                                   "Missing required '-name' flag",
		"acl auth-method read":                                               "Must specify the -name parameter",
		"acl auth-method create -name m -type jwt -config [":                 "-config must be a JSON object",
		"acl auth-method create -name m -type kubernetes -kubernetes-host h": "kubernetes is not supported",
		"acl binding-rule create -method m":                                  "Missing required '-bind-name' flag",
		"acl binding-rule create -bind-vars web":                             "expected name=VALUE",
		"login -method ci":                                                   "Missing required '-token-sink-file' flag",
		"login -method ci -type oidc":                                        `"oidc" is not supported`,
	} {
		cliCase{line: line, status: 1, stderr: want}.check(t)
	}
}
