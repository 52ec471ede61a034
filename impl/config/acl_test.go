package config_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/config"
)

func TestOldACLKeys(t *testing.T) {
	c, err := load(t, "-data-dir", "/d", "-hcl", `
		acl_datacenter = "DC2"
		acl_default_policy = "allow"
		acl_ttl = "1m"
		acl_replication_token = "r"
		acl { default_policy = "deny" policy_ttl = "10s" tokens { master = "m" } }`)
	if err != nil {
		t.Fatal(err)
	}
	want := config.ACL{
		Enabled: true, DefaultPolicy: "deny", DownPolicy: "extend-cache", TokenTTL: time.Minute, PolicyTTL: 10 * time.Second,
		TokenReplication: true, Tokens: config.ACLTokens{InitialManagement: "m", Replication: "r"},
	}
	if c.ACL != want || c.Primary != "dc2" || c.ACL.TTL() != 10*time.Second {
		t.Errorf("ACL = %+v, Primary = %q, TTL = %v; want %+v, dc2, 10s", c.ACL, c.Primary, c.ACL.TTL(), want)
	}
	if w := "acl_ttl is deprecated: use acl.token_ttl"; !slices.Contains(c.Warnings, w) {
		t.Errorf("Warnings = %q, want %q among them", c.Warnings, w)
	}
}

func TestInvalidACLSettings(t *testing.T) {
	for setting, want := range map[string]string{
		`default_policy = "Deny"`:                     "Unsupported default ACL policy: Deny",
		`down_policy = "read"`:                        "Unsupported down ACL policy: read",
		`tokens { initial_management = "anonymous" }`: "reserved word",
	} {
		_, err := load(t, "-data-dir", "/d", "-hcl", "acl { enabled = true "+setting+" }")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("load(acl { %s }): error = %v, want it to contain %q", setting, err, want)
		}
	}
}
