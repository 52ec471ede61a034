package cli_test

import "testing"

// membersResponse lists the members of a gossip pool, in a different order than the command prints them.
const membersResponse = `200 [
{"Name":"web-1","Addr":"10.0.0.9","Port":8301,"Status":1,"Tags":{"role":"node","dc":"dc1",
"build":"1.22.0:0123abcd","vsn":"2"}},
{"Name":"s2","Addr":"10.0.0.2","Port":8301,"Status":4,"Tags":{"role":"consul","dc":"dc1","build":"0.1.0",
"vsn":"2","id":"b"}},
{"Name":"a-server-with-a-long-name","Addr":"fd00::1","Port":8301,"Status":1,"Tags":{"role":"consul","dc":"dc1",
"build":"0.1.0","vsn":"2","id":"a"}},
{"Name":"s3","Addr":"10.0.0.3","Port":8301,"Status":3,"Tags":{"role":"consul","dc":"dc1","build":"0.1.0",
"vsn":"2","id":"c"}}]`

func TestMembersAreListedAndFiltered(t *testing.T) {
	responses := []string{membersResponse}
	requests := []string{"GET /v1/agent/members?segment=_all"}
	checkAll(t, []cliCase{
		{line: "members", responses: responses, requests: requests, stdout: "@members.txt"},
		{line: "members -detailed", responses: responses, requests: requests, stdout: "@members-detailed.txt"},
		{line: "members -status=alive|left", responses: responses, requests: requests, stdout: "@members-status.txt"},
		{line: "members -status=fail", responses: responses, requests: requests,
			stdout: "@members-failed.txt"}, // the pattern is not anchored
		{line: "members -status=leaving", responses: responses, requests: requests, status: 2},
		{line: "members", responses: []string{"200 []"}, requests: requests, status: 2,
			stderr: "cannot verify it without a leader.\nA server can answer"},
		{line: "members -filter Name==s9", responses: []string{"200 []"}, status: 2,
			requests: []string{"GET /v1/agent/members?filter=Name%3D%3Ds9&segment=_all"}},
		{line: "members -status=(", status: 1, stderr: "Error! Compiling the status expression: "},
		{line: "members -wan", responses: responses, requests: []string{"GET /v1/agent/members?segment=_all&wan=1"},
			stdout: "@members.txt"},
		{line: "members -filter Name==s1", responses: responses,
			requests: []string{"GET /v1/agent/members?filter=Name%3D%3Ds1&segment=_all"}, stdout: "@members.txt"},
		{line: "members", responses: []string{"500 broken"}, requests: requests, status: 1,
			stderr: "Error! Retrieving members: "},
	})
}

func TestJoinCountsSuccessfulJoins(t *testing.T) {
	requests := []string{"PUT /v1/agent/join/10.0.0.1", "PUT /v1/agent/join/10.0.0.2:8301"}
	checkAll(t, []cliCase{
		{line: "join 10.0.0.1 10.0.0.2:8301", requests: requests,
			stdout: "Successfully joined cluster by contacting 2 nodes.\n"},
		{line: "join 10.0.0.1 10.0.0.2:8301", responses: []string{"500 refused"}, requests: requests,
			stdout: "Successfully joined cluster by contacting 1 nodes.\n", stderr: "Error joining address '10.0.0.1': "},
		{line: "join 10.0.0.1 10.0.0.2:8301", responses: []string{"500 refused", "500 refused"}, requests: requests,
			status: 1, stderr: "Error! Failed to join any nodes\n"},
		{line: "join -wan 10.0.0.1", requests: []string{"PUT /v1/agent/join/10.0.0.1?wan=1"},
			stdout: "Successfully joined cluster by contacting 1 nodes.\n"},
		{line: "join", status: 1, stderr: "Error! At least one address to join must be specified\n"},
	})
}

func TestLeaveAndForceLeave(t *testing.T) {
	checkAll(t, []cliCase{
		{line: "leave", requests: []string{"PUT /v1/agent/leave"}, stdout: "Graceful leave complete\n"},
		{line: "leave now", status: 1, stderr: "Error! Too many arguments (expected 0, got 1)\n"},
		{line: "leave", responses: []string{"500 no"}, requests: []string{"PUT /v1/agent/leave"}, status: 1,
			stderr: "Error! Leaving: "},
		{line: "force-leave s3", requests: []string{"PUT /v1/agent/force-leave/s3"}},
		{line: "force-leave -prune s3", requests: []string{"PUT /v1/agent/force-leave/s3?prune=1"}},
		{line: "force-leave", status: 1, stderr: "Error! A single node name must be specified to force leave\n"},
		{line: "force-leave s2 s3", status: 1, stderr: "Error! A single node name must be specified to force leave\n"},
		{line: "force-leave nobody", responses: []string{"500 No node found with name 'nobody'"},
			requests: []string{"PUT /v1/agent/force-leave/nobody"},
			status:   1, stderr: "Error! Force leaving: Unexpected response code: 500 (No node found with name 'nobody')\n"},
	})
}

func TestInfoPrintsSortedStats(t *testing.T) {
	requests := []string{"GET /v1/agent/self"}
	checkAll(t, []cliCase{
		{line: "info", requests: requests, stdout: "@info.txt", responses: []string{
			`200 {"Config":{"NodeName":"s1"},"Stats":{"raft":{"term":"2","state":"Leader","applied_index":"17"},` +
				`"build":{"version":"0.1.0"},"consul":{"server":"true"}}}`}},
		{line: "info", responses: []string{"500 broken"}, requests: requests, status: 1, stderr: "Error! Querying agent: "},
	})
}
