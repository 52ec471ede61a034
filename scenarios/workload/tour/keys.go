package tour

import (
	"encoding/base64"
	"fmt"
	"net/http"
)

// keys writes at each agent, and reads at the next one. It then commits one transaction, and has another rolled back.
func keys(v *visit) {
	mark := v.mark()
	v.await(v.dc.agents, prompt, "a successful write", func(agent string) error {
		return v.send(agent, "PUT /v1/kv/tour/keys/"+agent, mark).has("true")
	})
	v.await(v.dc.agents, prompt, "a response to a consistent read", func(agent string) error {
		r := v.get(agent, "/v1/kv/tour/keys/"+v.dc.next(agent)+"?raw&consistent")
		if r.status == http.StatusNotFound || r.status == http.StatusOK && r.body != mark {
			v.fail(agent, "want the acknowledged value %q in a consistent read; got %v", mark, r)
			return nil
		}
		return r.ok()
	})

	transaction := func(value, lastOperation string) string {
		return fmt.Sprintf(`[{"KV": {"Verb": "delete-tree", "Key": "tour/keys/"}},
			{"KV": {"Verb": "set", "Key": "tour/keys/txn", "Value": %q}},
			{"KV": {"Verb": %q, "Key": "tour/keys/txn"}}]`, encode(value), lastOperation)
	}
	v.must("PUT /v1/txn", transaction(mark, "get"), v.dc.last())
	v.await([]string{v.dc.first()}, prompt, "status 409 for a transaction whose check fails", func(agent string) error {
		return v.send(agent, "PUT /v1/txn", transaction("rolled back", "check-not-exists")).is(http.StatusConflict)
	})
	v.expect("/v1/kv/tour/keys/?keys&stale", `["tour/keys/txn"]`, v.dc.agents...)
	v.expect("/v1/kv/tour/keys/txn?raw&consistent", mark, v.dc.last())
}

// encode returns a value as it appears in JSON.
func encode(value string) string { return base64.StdEncoding.EncodeToString([]byte(value)) }
