package house

// neighbours lists the packages of this module that each package may import. Every package must be
// in the list. Its tests may also import the packages in testNeighbours.
var neighbours = map[string]string{
	"impl/fault":           "",
	"impl/text":            "",
	"impl/system":          "",
	"impl/host":            "impl/system",
	"impl/api":             "",
	"impl/logging":         "",
	"impl/store":           "",
	"impl/pack":            "",
	"impl/consensus":       "impl/logging impl/system",
	"impl/rpc":             "impl/fault impl/pack impl/system",
	"impl/metrics":         "",
	"impl/access":          "",
	"impl/connlimit":       "impl/metrics",
	"impl/cache":           "impl/api impl/fault impl/metrics",
	"impl/gossip":          "impl/api impl/fault impl/gossip/position impl/logging impl/metrics impl/pack impl/system",
	"impl/gossip/position": "",
	"impl/kv":              "impl/api impl/store",
	"impl/catalog":         "impl/api impl/store",
	"impl/session":         "impl/api impl/store",
	"impl/authority":       "impl/api impl/store",
	"impl/autopilot":       "impl/api impl/store",
	"impl/away":            "impl/system",
	"impl/quota":           "impl/fault impl/metrics",
	"impl/pki":             "",
	"impl/leaf":            "impl/api impl/pki",
	"impl/coordinate":      "impl/api impl/store",
	"impl/query":           "impl/api impl/store",
	"impl/fsm": `
		impl/api impl/authority impl/autopilot impl/catalog impl/coordinate impl/kv impl/pack impl/query
		impl/session impl/store`,
	"impl/leader": `
		impl/api impl/autopilot impl/catalog impl/consensus impl/fault impl/fsm impl/gossip impl/kv impl/session
		impl/store`,
	"impl/server": `
		impl/api impl/authority impl/autopilot impl/away impl/catalog impl/consensus impl/coordinate impl/fault
		impl/filter impl/fsm impl/gossip impl/kv impl/leader impl/metrics impl/pki impl/query impl/quota impl/rpc
		impl/session impl/store impl/system`,
	"impl/client":     "impl/api impl/fault impl/gossip impl/metrics impl/rpc impl/system",
	"impl/filter":     "impl/fault",
	"impl/definition": "impl/api impl/fault impl/text",
	"impl/local":      "impl/api impl/definition impl/fault impl/system",
	"impl/config":     "impl/api impl/definition impl/dns impl/fault impl/logging impl/system impl/text",
	"impl/httpapi":    "impl/api impl/definition impl/fault impl/filter impl/metrics",
	"impl/agent": `
		impl/access impl/api impl/cache impl/check impl/client impl/config impl/connlimit impl/dns impl/event
		impl/fault impl/gossip impl/httpapi impl/leaf impl/local impl/logging impl/metrics impl/quota impl/rexec
		impl/server impl/system impl/watch`,
	"impl/check": "impl/api impl/fault impl/system",
	"impl/dns":   "impl/api impl/fault impl/metrics impl/system",
	"impl/cli": `
		impl/agent impl/api impl/config impl/logging impl/metrics impl/rexec impl/system impl/text impl/watch`,
	"impl/event": "impl/api impl/fault",
	"impl/rexec": "impl/api impl/system",
	"impl/watch": "impl/logging impl/system",

	"netmodel":          "",
	"netmodel/epidemic": "",
	"netmodel/election": "",
	"linearizability":   "",

	"linearizability/spread":     "",
	"linearizability/raftsafety": "",
	"linearizability/versions":   "linearizability linearizability/spread",

	"sim/event":    "sim/detrt",
	"sim/trace":    "",
	"sim/kernel":   "impl/host sim/deadline sim/detrt sim/simdisk sim/simnet",
	"sim/image":    "sim/detrt",
	"sim/deadline": "sim/detrt",
	"sim/detrt":    "sim/overlay",
	"sim/overlay":  "",

	"sim/libraries": "sim/detrt sim/overlay",

	"sim/launch":   "sim/detrt sim/libraries sim/overlay sim/progress",
	"sim/simnet":   "impl/host netmodel sim/deadline sim/detrt sim/event sim/trace",
	"sim/simdisk":  "impl/host netmodel sim/detrt sim/event sim/trace",
	"sim/casefile": "",
	"sim/progress": "",
	"sim/nemesis":  "netmodel sim sim/casefile sim/detrt sim/shrink sim/simdisk sim/simnet sim/trace",
	"sim/explore":  "",
	"sim/look":     "sim sim/simdisk sim/simnet",
	"sim/runs":     "sim sim/launch sim/look sim/nemesis sim/trace",
	"sim/debugger": "impl/text sim/look sim/nemesis sim/trace",
	"sim/shrink":   "",
	"sim":          "impl/host netmodel sim/detrt sim/event sim/image sim/kernel sim/simdisk sim/simnet sim/trace",

	"scenarios":         "",
	"scenarios/faults":  "sim/nemesis sim/trace",
	"scenarios/spec":    "netmodel scenarios/faults sim sim/nemesis sim/simdisk",
	"scenarios/format":  "netmodel scenarios/faults scenarios/spec scenarios/workload sim/casefile sim/nemesis",
	"scenarios/draw":    "scenarios/faults scenarios/format scenarios/spec scenarios/workload sim sim/nemesis",
	"scenarios/mutants": "sim/overlay",
	"scenarios/outage":  "linearizability/spread",
	"scenarios/levels":  "sim",
	"scenarios/verdict": `
		linearizability linearizability/spread linearizability/versions scenarios/levels scenarios/outage
		scenarios/spec sim sim/nemesis`,
	"scenarios/cluster": `
		impl/agent impl/api impl/config impl/consensus impl/coordinate impl/fsm impl/gossip impl/host impl/server
		linearizability/raftsafety linearizability/spread scenarios/faults scenarios/levels scenarios/outage
		scenarios/spec scenarios/verdict sim sim/nemesis sim/trace`,
	"scenarios/machine": "impl/api impl/config impl/host scenarios/cluster sim sim/trace",
	"scenarios/workload": `
		impl/agent impl/api impl/catalog impl/fsm impl/host impl/server impl/text linearizability
		linearizability/raftsafety scenarios/cluster scenarios/faults scenarios/machine scenarios/spec
		scenarios/verdict sim sim/trace`,
	"scenarios/runner": `
		scenarios/cluster scenarios/draw scenarios/spec scenarios/state scenarios/verdict scenarios/workload sim
		sim/launch sim/look sim/nemesis sim/runs`,
	"scenarios/explain": "impl/text scenarios/spec scenarios/workload",
	"page":              "linearizability sim/trace",
	"scenarios/report": `
		linearizability page scenarios/explain scenarios/format scenarios/runner scenarios/spec scenarios/verdict
		scenarios/workload sim/trace`,
	"scenarios/state": "impl/agent impl/api impl/consensus impl/fsm impl/server sim/look",
	"scenarios/debug": `
		impl/api scenarios/report scenarios/runner scenarios/spec scenarios/state scenarios/verdict sim/debugger
		sim/launch sim/look sim/trace`,
	"scenarios/search": `
		scenarios/draw scenarios/format scenarios/runner scenarios/spec scenarios/verdict scenarios/workload sim
		sim/explore sim/launch sim/nemesis sim/shrink`,
	"harness": `
		impl/host linearizability netmodel page sim sim/casefile sim/debugger sim/explore sim/launch sim/look
		sim/nemesis sim/progress sim/runs sim/shrink sim/simdisk sim/trace`,
	"harness/lab":       "impl/host netmodel sim sim/detrt sim/launch sim/simnet",
	"harness/first":     "sim/launch",
	"harness/new":       "harness/first",
	"examples/queue":    "impl/host",
	"examples/register": "impl/host",
	"bench":             "scenarios/runner scenarios/spec sim sim/launch sim/look",
	"bench/agent":       "impl/agent impl/config impl/host",
	"bench/compare":     "evaluate/paper sim/progress",

	"evaluate/paper": "",

	"evaluate": `
		evaluate/paper impl/gossip impl/gossip/position impl/host netmodel netmodel/election netmodel/epidemic sim
		sim/launch sim/simnet`,
	"calibrate": "impl/agent impl/config impl/host netmodel sim sim/launch sim/simdisk",

	"interop": "", // it knows the built program and nothing else

	"packaging":        "",
	"packaging/check":  "", // a module of its own
	"packaging/manual": "", // it runs the built programs

	"cmd/tribune": "impl/cli impl/host",
	"cmd/simctl":  "cmd/simctl/commands sim/launch",
	"cmd/simctl/commands": `
		evaluate evaluate/paper harness/first impl/text linearizability page scenarios scenarios/debug
		scenarios/draw scenarios/explain scenarios/format scenarios/mutants scenarios/report scenarios/runner
		scenarios/search scenarios/spec scenarios/verdict sim/casefile sim/debugger sim/explore sim/launch
		sim/overlay sim/progress sim/trace`,
}

// testNeighbours lists more packages that the tests of a package may import.
var testNeighbours = map[string]string{
	"examples/queue":    "harness linearizability sim sim/nemesis",
	"examples/register": "harness linearizability sim sim/nemesis",
	"harness":           "harness",
	"packaging":         "impl/config",

	"cmd/tribune":    "harness/lab",
	"impl/consensus": "harness/lab impl/host sim/simdisk",
	"impl/gossip":    "harness/lab impl/host netmodel sim/simnet",
	"impl/rpc":       "harness/lab",
	"impl/server":    "harness/lab impl/host sim/simdisk",
	"impl/check":     "harness/lab",
	"impl/connlimit": "harness/lab impl/host",
	"impl/rexec":     "harness/lab impl/host sim/simdisk",
	"impl/watch":     "harness/lab impl/host sim/simdisk",
	"impl/agent":     "harness/lab impl/host netmodel sim/simdisk",
	"impl/cli":       "harness/lab impl/host sim/simdisk",
	"impl/config":    "harness/lab",
	"impl/local":     "harness/lab impl/catalog impl/host impl/store sim/simdisk",
	"impl/dns":       "harness/lab impl/host",
	"sim":            "sim/launch",
	"sim/nemesis":    "impl/host sim/launch",
	"sim/simdisk":    "impl/consensus",

	"scenarios": `
		evaluate evaluate/paper linearizability scenarios/canary scenarios/draw scenarios/format scenarios/runner
		scenarios/spec scenarios/verdict sim/launch sim/libraries sim/nemesis sim/overlay`,
	"scenarios/cluster":  "scenarios/canary sim/launch",
	"scenarios/debug":    "impl/consensus scenarios/format sim sim/nemesis sim/simdisk sim/simnet",
	"scenarios/explain":  "scenarios/draw scenarios/explain scenarios/format",
	"scenarios/mutants":  "sim/launch",
	"scenarios/report":   "scenarios/draw sim",
	"scenarios/search":   "linearizability",
	"scenarios/spec":     "scenarios/explain",
	"scenarios/verdict":  "scenarios/canary",
	"scenarios/workload": "scenarios/canary sim/launch sim/nemesis",
	"bench":              "scenarios/format",
	"scenarios/format":   "scenarios/draw scenarios/explain",
}
