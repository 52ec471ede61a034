// Package suite tests the scenarios that come with simctl. It has only tests.
//
// By default, go test runs a few scenarios of each topic, and the long tests run the others. A scenario that is named
// always runs:
//
//	go test ./scenarios/... -run EachScenario/bit-rot
//
// The scenarios partition, clock-skew and packet-loss must also be linearizable, and keep gossip_convergence and
// coordinate_error within bounds.
//
// Below it are the table of deployments, the site for the table of conditions, and canary, with which the tests of other
// parts show that each check can fail.
//
// This part may import the parts of scenarios from mutants to spec, in the order of scenarios/README.md.
package suite
