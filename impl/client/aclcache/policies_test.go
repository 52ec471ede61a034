package aclcache

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"tribune/impl/acl"
	"tribune/impl/api"
)

func TestTokensShareTheirPolicy(t *testing.T) {
	const rules = 1000
	var text string
	for i := range rules {
		text += fmt.Sprintf("key \"k%d\" { policy = \"write\" }\n", i)
	}
	c := New(Config{TTL: ttl, Fetch: func(context.Context, string) (api.ACLIdentity, error) {
		return api.ACLIdentity{Policies: []api.ACLPolicy{{ID: "p", Rules: strings.Clone(text)}}}, nil
	}})
	defer c.Close()
	tokens := 0
	checkNewToken := func(want bool) {
		tokens++
		r, err := c.Resolve(t.Context(), fmt.Sprint("secret", tokens))
		if got := err == nil && r.Permissions.Allows(acl.Key, acl.Write, "k7"); got != want {
			t.Fatalf("token %d may write k7 = %t (%v), want %t", tokens, got, err, want)
		}
	}
	if n := testing.AllocsPerRun(20, func() { checkNewToken(true) }); n >= rules {
		t.Errorf("Resolve() of a new token with a known policy made %v allocations, want fewer than its %d rules", n, rules)
	}
	text = `key "k7" { policy = "read" }` // with the same ID and index, as after a restore
	checkNewToken(false)
}
