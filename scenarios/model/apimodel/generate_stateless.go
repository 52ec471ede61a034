package apimodel

import "strings"

// stateless returns an invalid request, or a read of which only the status is compared. It cycles through them, to
// cover them evenly.
func (g *Generator) stateless() request {
	all := statelessRequests(g.features.ACLs)
	g.nextStateless++
	return all[g.nextStateless%len(all)]
}

func statelessRequests(acls bool) []stateless {
	const key = "/v1/kv/" + KeyPrefix + "a"
	const node = `"Node":"` + NodePrefix + `a"`
	all := []stateless{
		{"PUT", key + "?cas=0&acquire=" + unknownID, "", 400, "Conflicting flags"},
		{"PUT", key + "?cas=", "", 500, "invalid syntax"},
		{"PUT", key + "?flags=-1", "", 500, "invalid syntax"},
		{"PUT", key + "%20", "", 500, "invalid key name"},
		{"PUT", "/v1/kv/", "", 400, "Missing key name"},
		{"DELETE", key + "?recurse&cas=1", "", 400, "Conflicting flags"},
		{"GET", key + "?stale&consistent", "", 400, "conflicting semantics"},
		{"GET", key + "?index=x", "", 400, "Invalid index"},
		{"GET", key + "?wait=x", "", 400, "Invalid wait time"},
		{"PUT", "/v1/txn", `[{"KV":{"Verb":"swap","Key":"` + KeyPrefix + `a"}}]`, 409, "unknown KV operation"},
		{"PUT", "/v1/txn", `[{"KV":{"Verb":"set"}}]`, 409, "Must provide key"},
		{"PUT", "/v1/txn", `[{"Node":{"Verb":"swap","Node":{` + node + `}}}]`, 409, "unknown node operation"},
		{"PUT", "/v1/txn", "[" + strings.Repeat("{},", 128) + "{}]", 413, "too many operations"},
		{"PUT", "/v1/catalog/register", `{` + node + `}`, 500, "Must provide address"},
		{"PUT", "/v1/catalog/register", `{` + node + `,"Address":"a","ID":"1"}`, 500, "Bad node ID"},
		{"PUT", "/v1/catalog/register", `{` + node + `,"Address":"a","Service":{"ID":"a"}}`, 500, "Must provide service name"},
		{"PUT", "/v1/catalog/register", `{` + node + `,"Address":"a","Check":{}}`, 500, "Must provide a check ID"},
		{"PUT", "/v1/catalog/register", `{` + node + `,"Address":"a","Service":{"Service":"a","Meta":{"a b":""}}}`, 500, "Invalid Service Meta"},
		{"PUT", "/v1/catalog/register", `{` + node + `,"Adress":"a"}`, 400, "unknown field"},
		{"PUT", "/v1/catalog/register", `{"Node":"` + NodePrefix + `a\u0000","Address":"a"}`, 500, "zero byte"},
		{"PUT", "/v1/catalog/deregister", `{}`, 500, "Must provide node"},
		{"POST", "/v1/query", `{"Name":"` + Marker + `-q"}`, 500, "Must provide a Service name"},
		{"POST", "/v1/query", `{"Name":"` + Marker + `-q","Service":{"Service":"a"},"DNS":{"TTL":"-1s"}}`, 500, "must be >=0"},
		{"PUT", "/v1/coordinate/update", `{` + node + `,"Coord":{"Vec":[1]}}`, 500, "incompatible coordinate"},
	}
	for _, path := range []string{
		"status/leader", "status/peers", "catalog/datacenters", "coordinate/datacenters", "connect/ca/roots",
		"health/overview/services", "health/overview/instances?service=" + serviceNames[0],
		"health/overview/nodes", "health/overview/problems", "session/overview",
	} {
		all = append(all, stateless{method: "GET", target: "/v1/" + path, status: 200})
	}
	if acls {
		all = append(all,
			stateless{method: "GET", target: "/v1/acl/replication", status: 200},
			stateless{"PUT", "/v1/acl/policy", `{"Name":"` + Marker + ` p"}`, 500, "invalid Name"},
			stateless{"PUT", "/v1/acl/role", `{}`, 500, "no Name is set"},
			stateless{"DELETE", "/v1/acl/token/00000000-0000-0000-0000-000000000002", "", 500, "not permitted"},
		)
	}
	return all
}
