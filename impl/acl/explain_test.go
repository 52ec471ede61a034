package acl_test

import (
	"fmt"
	"slices"
	"testing"

	"tribune/impl/acl"
	"tribune/impl/api"
)

func TestExplain(t *testing.T) {
	rules, err := acl.Explain("dc1", []api.ACLPolicy{
		{Name: "a", Rules: `operator = "read" key "x" { policy = "write" } key_prefix "x" { policy = "write" }`},
		{Name: "b", Rules: `key "x" { policy = "deny" } key_prefix "x" { policy = "read" }`, Datacenters: []string{"dc1"}},
		{Name: "elsewhere", Rules: `operator = "write"`, Datacenters: []string{"dc2"}},
	})
	var got []string
	for _, r := range rules {
		got = append(got, fmt.Sprintf("%v %q prefix=%t: %v by %s", r.Resource, r.Name, r.Prefix, r.Level, r.Policy.Name))
	}
	want := []string{
		`key "x" prefix=true: write by a`,
		`key "x" prefix=false: deny by b`,
		`operator "" prefix=false: read by a`,
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("Explain = %q, %v; want %q", got, err, want)
	}
}
