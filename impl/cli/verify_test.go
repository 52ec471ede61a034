package cli_test

import "testing"

func TestOperatorRaftVerify(t *testing.T) {
	verify := func(second string, status int, stdout string) cliCase {
		return cliCase{
			line: "operator raft verify", requests: []string{"GET /v1/operator/raft/verify"}, status: status, stdout: stdout,
			responses: []string{`200 {"Index":7,"Servers":[{"Node":"s1","Status":"agrees"},{"Node":"s2",` + second + `}]}`},
		}
	}
	const (
		index  = "\nCompared at index 7.\n"
		advice = "See \"Replace a server whose data differ\" in docs/agent/runbook.md.\n"
	)
	checkAll(t, []cliCase{
		verify(`"Status":"agrees"`, 0, "Node  Status  Details\ns1    agrees  \ns2    agrees  \n"+index),
		verify(`"Status":"skipped","Reason":"why"`, 1, "Node  Status   Details\ns1    agrees   \ns2    skipped  why\n"+index),
		verify(`"Status":"disputed"`, 2, "Node  Status    Details\ns1    agrees    \ns2    disputed  \n"+index+advice),
		verify(`"Status":"differs","Tables":["acl","kv"],"Key":"a"`, 2,
			"Node  Status   Details\ns1    agrees   \ns2    differs  tables: acl, kv; first key: \"a\"\n"+index+advice),
		{line: "operator raft verify", responses: []string{"500 No cluster leader"}, requests: []string{"GET /v1/operator/raft/verify"},
			status: 1, stderr: "No cluster leader"},
		{line: "operator raft verify", responses: []string{"400 rpc error: Unimplemented: unknown method Operator.RaftVerify"},
			requests: []string{"GET /v1/operator/raft/verify"}, status: 1, stderr: "a release before 0.10.0"},
	})
}
