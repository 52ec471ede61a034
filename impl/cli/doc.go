// Package cli is the command line of tribune: Consul's commands, flags, outputs and exit codes
// (Consul documentation: Commands). Commands that contact an agent use its HTTP API through Consul's
// official client, so CONSUL_HTTP_ADDR, CONSUL_HTTP_TOKEN and the like apply.
//
// The packages below it do the work of single commands: bundle of debug, scaffold of init, migrate, and recovery of
// recover. Package outfile resolves the names of output files.
//
// This part may import the parts of impl from agent to base, in the order of ARCHITECTURE.md.
package cli
