// Package cleanenv unsets the environment variables with which a user's shell points programs at the user's own
// servers, such as CONSUL_HTTP_ADDR and CONSUL_HTTP_TOKEN. Tests and benchmarks that run Consul's clients import it for
// that effect:
//
//	import _ "tribune/internal/cleanenv"
//
// They and the programs that they start then reach only their own agents, and cannot print the user's token.
//
// Tests of package harness must not import it, and need not. A simulated process does not inherit the shell's
// variables, and it runs all initializers again, so this one would unset what the test has set.
package cleanenv

import (
	"os"
	"slices"
	"strings"
)

// prefixes are the beginnings of the names to unset.
var prefixes = []string{
	"CONSUL_",
	"NOMAD_", "VAULT_", "PATRONI_", "PG", // the programs of impl/interop
	"ETCD_",         // the peer of bench/compare
	"NOTIFY_SOCKET", // an agent would report to the service manager of whoever runs the tests
}

func init() { unset() }

func unset() {
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			_ = os.Unsetenv(name) // cannot fail: the name came from the environment
		}
	}
}
