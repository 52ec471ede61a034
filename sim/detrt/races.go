package detrt

import "tribune/sim/detrt/overlay"

// races has the patches that hide the simulator's maps from the race detector. The detector sees
// each use of a map, even in packages that are built without it. Only builds with -race contain the patched file.
var races = []overlay.Patch{{
	Name: "race-read",
	Why:  "the simulator needs no locks, because one goroutine runs at a time",
	File: "runtime/race.go",
	Old: `	racereadpc(addr, callerpc, pc)
}
`,
	New: `	if !simIsSimulatorPC(callerpc) {
		racereadpc(addr, callerpc, pc)
	}
}

// simIsSimulatorPC reports whether the function at pc belongs to the simulator.
func simIsSimulatorPC(pc uintptr) bool {
	f := findfunc(pc)
	return f.valid() && simIsSimulator(funcname(f))
}
`,
}, {
	Name: "race-write",
	Why:  "the simulator needs no locks, because one goroutine runs at a time",
	File: "runtime/race.go",
	Old: `	racewritepc(addr, callerpc, pc)
}

type symbolizeCodeContext`,
	New: `	if !simIsSimulatorPC(callerpc) {
		racewritepc(addr, callerpc, pc)
	}
}

type symbolizeCodeContext`,
}}
