package cli_test

import (
	"os"
	"strconv"
	"testing"
)

func TestAutopilotSetConfigOptions(t *testing.T) {
	const path = " /v1/operator/autopilot/configuration"
	change := func(options, cleanup, rest string) cliCase {
		return cliCase{
			line:      "operator autopilot set-config " + options,
			responses: []string{`200 {"CleanupDeadServers":` + strconv.FormatBool(cleanup == "false") + `}`, "200 true"},
			requests: []string{"GET" + path, "PUT" + path + `?cas=0 {"CleanupDeadServers":` + cleanup +
				`,"LastContactThreshold":null,"MaxTrailingLogs":0,"MinQuorum":3,"ServerStabilizationTime":null,` + rest +
				`,"CreateIndex":0,"ModifyIndex":0}` + "\n"},
			stdout: "Configuration updated!\n",
		}
	}
	const unset = `"RedundancyZoneTag":"","DisableUpgradeMigration":false,"UpgradeVersionTag":""`
	checkAll(t, []cliCase{
		change("-cleanup-dead-servers -min-quorum 3", "true", unset),
		change("-cleanup-dead-servers=false -min-quorum=3", "false", unset),
		change("--cleanup-dead-servers false -min-quorum=3", "false", unset),
		change("-min-quorum=3 -redundancy-zone-tag z -disable-upgrade-migration -upgrade-version-tag=v -cleanup-dead-servers", "true",
			`"RedundancyZoneTag":"z","DisableUpgradeMigration":true,"UpgradeVersionTag":"v"`),
		{line: "operator autopilot set-config -cleanup-dead-servers maybe", status: 1, stderr: "argument"},
		{line: "operator autopilot set-config -min-quorun 3", status: 1, stderr: "did you mean -min-quorum?"},
	})
}

func TestUsageOfAllDatacenters(t *testing.T) {
	responses := []string{`200 {"Usage":{
		"west":{"Nodes":2,"Services":2,"BillableServiceInstances":1,"ConnectServiceInstances":{"connect-proxy":4}},
		"east":{"Nodes":1,"Services":3,"BillableServiceInstances":5,"ConnectServiceInstances":{"connect-proxy":1}}}}`}
	cliCase{line: "operator usage instances -all-datacenters", responses: responses,
		requests: []string{"GET /v1/operator/usage?global="}, stdout: "@usage-all-datacenters.txt"}.check(t)
}

func TestDeregisterNeedsOnlyIDs(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, content := range map[string]string{
		"ids.hcl":   `services = [{ id = "web-1" }, { name = "db" }]`,
		"none.json": `{"service": {"port": 80}}`,
	} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	checkAll(t, []cliCase{
		{line: "services deregister ids.hcl", stdout: "Deregistered service: web-1\nDeregistered service: db\n",
			requests: []string{"PUT /v1/agent/service/deregister/web-1", "PUT /v1/agent/service/deregister/db"}},
		{line: "services deregister ids.hcl none.json", status: 1, stderr: "none.json: a service has neither an id nor a name"},
	})
}
