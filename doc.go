// Package tribune is the root of the module. Start with one of these:
//
//   - [tribune/cmd/tribune], a service-discovery and configuration agent that speaks Consul's API;
//   - [tribune/cmd/simctl], which runs that agent in a deterministic simulator;
//   - [tribune/scenarios], which does the same from Go;
//   - [tribune/harness], which runs your own program in the simulator.
package tribune
