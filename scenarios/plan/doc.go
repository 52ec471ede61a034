// Package plan has no code. The packages below it turn a scenario file and a seed into the plan of a run.
//
//   - format reads, validates and writes the files; features says which of their keys go together.
//   - draw generates plans, storms and variations from a seed; focus generates the storms about one or two features.
//   - failures puts each single failure of a built-in list in place of a site's faults.
//   - explain describes a plan in words.
//   - earlier links an earlier revision of the agent, for upgrades.
//
// This part may import the parts of scenarios from workload to spec, in the order of scenarios/README.md.
package plan
