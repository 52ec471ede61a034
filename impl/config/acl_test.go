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

func TestOldTokenKeysApplyWithoutACLs(t *testing.T) {
	c, err := load(t, "-data-dir", "/d", "-hcl", `acl_token = "d" acl_agent_token = "a" acl_master_token = "m" acl_ttl = "1h"`)
	if err != nil {
		t.Fatal(err)
	}
	want := config.Default().ACL
	want.Tokens = config.ACLTokens{Default: "d", Agent: "a"}
	if c.ACL != want {
		t.Errorf("ACL = %+v, want %+v", c.ACL, want)
	}
}

func TestWarningOfLongTokenTTL(t *testing.T) {
	for settings, want := range map[string]bool{
		`acl { enabled = true }`:                                     false,
		`acl { enabled = true token_ttl = "30s" }`:                   false,
		`acl { enabled = true token_ttl = "31s" }`:                   true,
		`acl { enabled = true } acl_ttl = "1h"`:                      true,
		`acl { enabled = true token_ttl = "1h" role_ttl = "5m" }`:    true,
		`acl { enabled = true token_ttl = "1h" role_ttl = "10s" }`:   false,
		`acl { enabled = true token_ttl = "1h" policy_ttl = "10m" }`: false,
		`acl { enabled = true token_ttl = "1h" policy_ttl = "0s" }`:  false,
		`acl { token_ttl = "1h" }`:                                   false,
	} {
		c, err := load(t, "-data-dir", "/d", "-hcl", settings)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(strings.Join(c.Warnings, "\n"), "acl.policy_ttl"); got != want {
			t.Errorf("load(%s): a warning names acl.policy_ttl = %t, want %t; Warnings = %q", settings, got, want, c.Warnings)
		}
	}
}
