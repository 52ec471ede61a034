// Package interop tests agents with real clients: it builds cmd/tribune, starts a server and a
// client agent as processes on loopback, and runs programs of other projects against them.
//
//   - client*_test.go: the official Go client, with its locks, semaphores and
//     watches. The tests record its requests; together they must use every endpoint of
//     impl/httpapi successfully, apart from the exceptions in endpoints_test.go and client_test.go.
//   - dig_test.go: dig, for node, service, prepared query, address and reverse lookups.
//   - unbound_test.go: a caching resolver in front of the agent.
//   - template_test.go: consul-template, built from its Go module, as pinned in tools/.
//   - prometheus_test.go: Prometheus and its service discovery, built likewise.
//   - haproxy_test.go, patroni_test.go: programs that depend on DNS and on locks.
//   - nomad_test.go, vault_test.go: Nomad with workload identity, and Vault; hashicorp_test.go has their helpers.
//   - scripts_test.go: the Python and the JavaScript clients, using the scripts in clients/.
//   - migrate_test.go: a migration from a real Consul, and back.
//   - secure_test.go: the flag -secure, with which startCluster uses the configuration that tribune init
//     writes; and the test of the keyring.
//   - suite_test.go: the official client's own tests; suite.txt lists the exceptions.
//
// All tests have the build tag interop, since they take real time and need programs that may be
// missing. A test without its program is skipped, with the reason. `make interop` runs all tests;
// docs/reference/tested-programs.md lists the tested versions.
//
// This package imports no other package of the module, so it uses only the agent's public
// interfaces.
package interop
