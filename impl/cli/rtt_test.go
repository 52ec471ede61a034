package cli_test

import "testing"

func TestRTT(t *testing.T) {
	const (
		nodes = `200 [
{"Node":"a","Segment":"","Coord":{"Vec":[0.001,0],"Height":0.0001}},
{"Node":"B","Segment":"","Coord":{"Vec":[0.0015,0],"Height":0.00001}},
{"Node":"other","Segment":"s","Coord":{"Vec":[0,0]}}]`
		servers = `200 [
{"Datacenter":"dc1","AreaID":"wan","Coordinates":[{"Node":"s1","Coord":{"Vec":[0.1],"Height":0}}]},
{"Datacenter":"dc2","AreaID":"wan","Coordinates":[{"Node":"s1","Coord":{"Vec":[0.2],"Height":0}}]},
{"Datacenter":"dc2","AreaID":"x","Coordinates":[{"Node":"s9","Coord":{"Vec":[0.2],"Height":0}}]}]`
		self = `200 {"Config":{"NodeName":"a","Datacenter":"dc1"}}`
		none = `200 []`
	)
	lan := []string{"GET /v1/coordinate/nodes"}
	wan := []string{"GET /v1/coordinate/datacenters"}
	checkAll(t, []cliCase{
		{line: "rtt a b", responses: []string{nodes}, requests: lan,
			stdout: "Estimated a <-> b rtt: 0.610 ms (using LAN coordinates)\n"},
		{line: "rtt b", responses: []string{self, nodes}, requests: []string{"GET /v1/agent/self",
			"GET /v1/coordinate/nodes"}, stdout: "Estimated b <-> a rtt: 0.610 ms (using LAN coordinates)\n"},
		{line: "rtt a c", responses: []string{nodes, self}, requests: []string{"GET /v1/coordinate/nodes",
			"GET /v1/agent/self"}, status: 1, stderr: "Error! Could not find a coordinate for node \"c\"\n"},
		{line: "rtt c a", responses: []string{none, self}, requests: []string{"GET /v1/coordinate/nodes",
			"GET /v1/agent/self"}, status: 1, stderr: "Error! Could not find a coordinate for node \"c\"\n"},
		{line: "rtt a other", responses: []string{nodes}, requests: lan, status: 1, stderr: "cannot be compared"},
		{line: "rtt a", responses: []string{self, none,
			`200 {"Config":{"NodeName":"a"},"Coord":{"Vec":[0.001,0],"Height":0.0001}}`},
			requests: []string{"GET /v1/agent/self", "GET /v1/coordinate/nodes", "GET /v1/agent/self"},
			stdout:   "Estimated a <-> a rtt: 0.200 ms (using LAN coordinates)\n"},
		{line: "rtt -datacenter dc2 a a", responses: []string{none,
			`200 {"Config":{"NodeName":"a","Datacenter":"dc1"},"Coord":{"Vec":[0.001,0],"Height":0.0001}}`},
			requests: []string{"GET /v1/coordinate/nodes?dc=dc2", "GET /v1/agent/self?dc=dc2"}, status: 1,
			stderr: "Error! Could not find a coordinate for node \"a\"\n"},
		{line: "rtt", status: 1, stderr: "Error! One or two node names must be specified\n"},
		{line: "rtt a b c", status: 1, stderr: "Error! One or two node names must be specified\n"},
		{line: "rtt a b", responses: []string{"500 broken"}, requests: lan, status: 1,
			stderr: "Error! Error getting coordinates: "},
		{line: "rtt a", responses: []string{"500 broken"}, requests: []string{"GET /v1/agent/self"}, status: 1,
			stderr: "Error! Unable to look up agent info: "},
		{line: "rtt -wan s1.dc1 s1.dc2", responses: []string{servers}, requests: wan,
			stdout: "Estimated s1.dc1 <-> s1.dc2 rtt: 100.000 ms (using WAN coordinates)\n"},
		{line: "rtt -wan s1.dc1 s9.dc2", responses: []string{servers}, requests: wan, status: 1,
			stderr: "cannot be compared"},
		{line: "rtt -wan s1 s1.dc2", status: 1,
			stderr: "Error! Node names must be specified as <node name>.<datacenter> with -wan\n"},
	})
}
