package agent_test

import (
	"net/http"
	"strings"
	"testing"
)

// TestWhatWritesStore checks what the HTTP API and the leader make of a request before it is appended to the log.
func TestWhatWritesStore(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		const node = `PUT /v1/catalog/register {"Node":"ext","Address":"10.1.1.1",`
		const readChecks, readServices = "GET /v1/health/node/ext", "GET /v1/catalog/node/ext"
		service := func(fields string) string { return node + `"Service":{"Service":"web",` + fields + `}}` }
		setService := func(fields string) string {
			return `PUT /v1/txn [{"Service":{"Verb":"set","Node":"ext","Service":{"Service":"web",` + fields + `}}}]`
		}
		const defaultWeights = `"Weights":{"Passing":1,"Warning":1}`
		for _, c := range []struct{ write, read, want string }{
			{service(`"Weights":{"Passing":3,"Warning":0}`), readServices, `"Weights":{"Passing":3,"Warning":0}`},
			{service(`"Weights":{"Passing":3,"Warning":-1}`), readServices, defaultWeights},
			{service(`"Weights":{"Passing":0,"Warning":5}`), readServices, defaultWeights},
			{setService(`"Weights":{"Passing":70000,"Warning":1}`), readServices, defaultWeights},
			{node + `"Check":{"Name":"c","Definition":{"TCP":"a:1","Interval":"1s"}}}`, readChecks, `"Type":"tcp"`},
			{node + `"Check":{"Name":"c","Definition":{"TCP":"a:1"}}}`, readChecks, `"Type":""`},
			{`PUT /v1/txn [{"Check":{"Verb":"set","Check":{"Node":"ext","Name":"c","Definition":{"TCP":"a:1","Interval":"1s"}}}}]`,
				readChecks, `"Type":""`},
			{node + `"Check":{"Name":"c","Type":"session","Definition":{"SessionName":"one"}}}`, readChecks,
				`"Definition":{"SessionName":"one"}`},
			{`PUT /v1/session/create {"Name":"one","Node":"ext","Checks":["c"],"NodeChecks":[],"LockDelay":"2m"}`,
				"GET /v1/session/node/ext",
				`"LockDelay":120000000000,"Behavior":"release","TTL":"","NodeChecks":[],"ServiceChecks":null,"Checks":["c"]`},
			{`PUT /v1/txn [{}, {"KV":{"Verb":"set","Key":"k","Value":""}}]`, `PUT /v1/txn [{"KV":{"Verb":"get","Key":"k"}}, {}]`,
				`"Value":null`},
		} {
			s.expect(root, c.write, http.StatusOK, "")
			s.expect(root, c.read, http.StatusOK, c.want)
		}

		for _, meta := range []string{`{"bad key":"x"}`, `{"consul-x":"y"}`, `{"":"x"}`, `{"k":"` + strings.Repeat("v", 513) + `"}`} {
			const want = "Invalid Service Meta for node ext and serviceID web: Couldn't load metadata pair"
			s.expect(root, service(`"Meta":`+meta), http.StatusInternalServerError, want)
			s.expect(root, setService(`"Meta":`+meta), http.StatusConflict, want)
		}
		s.expect(root, `PUT /v1/txn [{"KV":{"Verb":"get","Key":"none"}},{"Service":{"Verb":"put","Node":"ext"}}]`,
			http.StatusConflict, `"Errors":[{"OpIndex":1,"What":"unknown service operation: put"}]`)
	})
}

func TestOnlyChangesOfANodeNeedPermission(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		const register, id = "PUT /v1/catalog/register ", `"ID":"` + unknownSecret + `"`
		s.admin(register + `{"Node":"ext","Address":"10.1.1.1",` + id + `}`)
		before := s.agent.Server().Raft().Status().Applied
		for _, same := range []string{
			`{"Node":"ext","Address":"10.1.1.1",` + id + `}`,
			`{"Node":"EXT","Address":"10.1.1.1",` + id + `}`,
			`{"Node":"ext","Address":"10.6.6.6","SkipNodeUpdate":true}`,
		} {
			s.expect(anonymous, register+same, http.StatusOK, "true")
		}
		for _, changed := range []string{
			`{"Node":"ext","Address":"10.1.1.1"}`,
			`{"Node":"ext","Address":"10.6.6.6",` + id + `}`,
			`{"Node":"ext","Address":"10.1.1.1","NodeMeta":{},` + id + `}`,
			`{"Node":"new","Address":"10.1.1.1",` + id + `}`,
			`{"Node":"new","SkipNodeUpdate":true}`,
		} {
			s.expectDenied(anonymous, register+changed, "'node:write'")
		}
		if after := s.agent.Server().Raft().Status().Applied; after != before {
			w.Errorf("anonymous registrations moved the applied index from %d to %d, want no log entry", before, after)
		}
	})
}
