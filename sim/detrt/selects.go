package detrt

import "tribune/sim/detrt/overlay"

// selects has the patches for the channel locks of a select statement, and for the lock order.
var selects = []overlay.Patch{{
	Name: "lock-select",
	Why:  "no other thread runs, so a single call of lockSingleP replaces the locks of all channels",
	File: "runtime/select.go",
	Old: `func sellock(scases []scase, lockorder []uint16) {
`,
	New: `func sellock(scases []scase, lockorder []uint16) {
	if simOn {
		lockSingleP(nil)
		return
	}
`,
}, {
	Name: "unlock-select",
	Why:  "lock-select locks no channel, so a single call of unlockSingleP undoes it",
	File: "runtime/select.go",
	Old: `func selunlock(scases []scase, lockorder []uint16) {
`,
	New: `func selunlock(scases []scase, lockorder []uint16) {
	if simOn {
		unlockSingleP(nil)
		return
	}
`,
}, {
	Name: "unlock-select-park",
	Why:  "lock-select locks no channel, so a single call of unlockSingleP undoes it",
	File: "runtime/select.go",
	Old: `	var lastc *hchan
	for sg := gp.waiting; sg != nil; sg = sg.waitlink {
`,
	New: `	if simOn {
		unlockSingleP(nil)
		return true
	}
	var lastc *hchan
	for sg := gp.waiting; sg != nil; sg = sg.waitlink {
`,
}, {
	Name: "select-order",
	Why: "sorting channels by address, so that all threads lock them in one order, takes time; and that order decides " +
		"which timer of a select gets which random tie-breaker (timer.rand), so it must not depend on addresses",
	File: "runtime/select.go",
	Old: `	// simple heap sort, to guarantee n log n time and constant stack footprint.
	for i := range lockorder {
`,
	New: `	// simple heap sort, to guarantee n log n time and constant stack footprint.
	if simOn {
		copy(lockorder, pollorder)
		goto sorted
	}
	for i := range lockorder {
`,
}, {
	Name: "select-ordered",
	Why:  "the end of the code that select-order skips",
	File: "runtime/select.go",
	Old: `	if debugSelect {
		for i := 0; i+1 < len(lockorder); i++ {
`,
	New: `sorted:
	if debugSelect {
		for i := 0; i+1 < len(lockorder); i++ {
`,
}}
