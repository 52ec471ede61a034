package aclcache

import (
	"fmt"
	"strings"
	"testing"

	"tribune/impl/api"
	"tribune/impl/base/sizes"
)

func TestCacheIsLimitedInBytes(t *testing.T) {
	const tokens = 12
	large := strings.Repeat("#", sizes.Default().ACLCache/8)
	for _, tc := range []struct {
		name  string
		rules func(token int) string
		want  int
	}{
		{"one policy", func(int) string { return large }, tokens},
		{"a policy each", func(token int) string { return large[token:] }, 7},
	} {
		c := New(Config{})
		for i := range tokens {
			id := &api.ACLIdentity{Policies: []api.ACLPolicy{{Rules: tc.rules(i)}}}
			c.store(fmt.Sprint(i), Result{Identity: id})
			c.store(fmt.Sprint(i), Result{Identity: id}) // a refresh
		}
		if got := c.entries.Len(); got != tc.want {
			t.Errorf("%s: the cache keeps %d tokens, want %d", tc.name, got, tc.want)
		}
		c.entries.Purge()
		if c.size.bytes != 0 || len(c.size.users) != 0 {
			t.Errorf("%s: the empty cache counts %d bytes and %d policies, want none", tc.name, c.size.bytes, len(c.size.users))
		}
		c.Close()
	}
}
