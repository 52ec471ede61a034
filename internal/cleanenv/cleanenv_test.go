package cleanenv

import (
	"os"
	"testing"
)

func TestUnset(t *testing.T) {
	stays := map[string]bool{
		"CONSUL_HTTP_ADDR":       false,
		"CONSUL_HTTP_TOKEN_FILE": false,
		"VAULT_ADDR":             false,
		"PGHOST":                 false,
		"NOTIFY_SOCKET":          false,
		"CONSUL":                 true, // names the peer's program for bench/compare
		"HTTPS_PROXY":            true, // the go command needs it
	}
	for name := range stays {
		t.Setenv(name, "value")
	}
	unset()
	for name, want := range stays {
		if _, got := os.LookupEnv(name); got != want {
			t.Errorf("after unset, %s is set = %t, want %t", name, got, want)
		}
	}
}
