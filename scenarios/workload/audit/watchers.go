package audit

import (
	"fmt"
	"net/http"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/spec"
	"tribune/scenarios/workload/steps"
)

var equalQueriesAudit = Audit{
	Name: spec.AuditEqualQueries, Needs: needsAgents, MaxDuration: 20 * time.Second, run: auditEqualQueries,
	Checks: "of concurrent blocking queries on one prefix, each returns what its own token may read, and every write that " +
		"was acknowledged before it began",
}

func auditEqualQueries(a *auditor) {
	const (
		rounds = 16
		prefix = "/v1/kv/equal/"
		travel = 50 * time.Millisecond // usually enough for a query to arrive; if not, the round tests less
	)
	tokens := map[string]string{} // by the only key that each may read
	for _, key := range []string{"a", "b"} {
		a.put("s1", "/v1/acl/policy", api.ACLPolicy{Name: "read-" + key, Rules: fmt.Sprintf(`key "equal/%s" { policy = "read" }`, key)})
		policy := []*api.ACLTokenPolicyLink{{Name: "read-" + key}}
		tokens[key] = decode[api.ACLToken](a, a.put("s1", "/v1/acl/token", api.ACLToken{Policies: policy})).SecretID
		a.put("s1", prefix+key, "initial")
	}
	for i := 0; i < rounds && a.err == nil; i++ {
		index := a.expect(http.StatusOK, "s1", "GET "+prefix+"?recurse", nil).Header.Get("X-Consul-Index")
		// watch starts a query with the token for key. Its result waits for the response, and returns the value.
		watch := func(key string) func() string {
			request := "GET " + prefix + "?recurse&wait=10s&index=" + index + "&token=" + tokens[key]
			done := make(chan steps.Response, 1)
			a.World.Go(func() { done <- a.try(auditedAgent, request, nil) })
			a.sleep(travel)
			return func() string {
				r := <-done
				if pairs := decode[api.KVPairs](a, r); len(pairs) == 1 && pairs[0].Key == "equal/"+key {
					return string(pairs[0].Value)
				}
				a.failf("a blocking query with the token for equal/%s returned %.200s, want only that key", key, r.Body)
				return ""
			}
		}
		early := []func() string{watch("a"), watch("b"), watch("a")}
		// The agent finds an outdated response and a new query at the same moment.
		resume := a.World.Node(auditedAgent).Pause()
		a.put("s1", prefix+"a", "outdated")
		a.put("s1", prefix+"a", "current")
		late := watch("a")
		resume()
		for _, result := range early {
			result()
		}
		a.equal("the value from a blocking query that began after the last write", late(), "current")
	}
	a.expect(http.StatusOK, "s1", "DELETE "+prefix+"?recurse", nil)
}
