package testrt

import (
	_ "embed"

	"tribune/sim/detrt/overlay"
)

//go:embed runtime_wakeups.go.txt
var runtimeWakeups string

const (
	whyPoint  = "no schedule would run another goroutine before this operation"
	whyThread = "a goroutine that is locked to a thread has no scheduling points, and the simulated kernel knows no threads"
	whyLate   = "a goroutine that a timer wakes or starts would hardly ever be late"

	timerPoint = "simBefore(simAtSync, uintptr(unsafe.Pointer(t)), 0)"
)

// orders has the patches for further scheduling points and delays.
var orders = []overlay.Patch{
	after("point-length", whyPoint, "runtime/chan.go", "func chanlen(c *hchan) int {",
		"simBeforeSync(uintptr(unsafe.Pointer(c)))"),
	after("point-stop", whyPoint, "runtime/time.go", "func stopTimer(t *timeTimer) bool {", timerPoint),
	after("point-reset", whyPoint, "runtime/time.go", "func resetTimer(t *timeTimer, when, period int64) bool {", timerPoint),
	after("thread-lock", whyThread, "runtime/proc.go", "func LockOSThread() {", "if simInGuest() { return }"),
	{
		Name: "no-point-at-counter", Why: "with -covermode=atomic each block of code would be a scheduling point, and take time",
		File: "runtime/tribune_points.go", Old: "\tif simAtomics && ",
		New: "\tisCounter := firstmoduledata.covctrs <= object && object < firstmoduledata.ecovctrs\n\tif simAtomics && !isCounter && ",
	},

	{Name: "wakeups", Why: "the functions around the firing of a timer", File: "runtime/tribune_wakeups.go", New: runtimeWakeups},
	{Name: "wakeup-sleep", Why: "see simSleep", File: "runtime/time.go", Old: "//go:linkname timeSleep time.Sleep\n"},
	{
		Name: "wakeup-fire", Why: "see simFire", File: "runtime/time.go",
		Old: "\n\tf(arg, seq, delay)\n", New: "\n\tsimFire(t, f, arg, seq, delay)\n",
	},
	after("wakeup-field", whyLate, "runtime/runtime2.go", "\tsimNode *simNode", "simFiring, simWokenByTimer bool"),
	after("wakeup-start", whyLate, "runtime/proc.go", "\tnewg.gopc = callerpc", "newg.simWokenByTimer = callergp.simFiring"),
	after("wakeup-send", whyLate, "runtime/chan.go", "func send(c *hchan, sg *sudog, ep unsafe.Pointer, unlockf func(), skip int) {",
		"sg.g.simWokenByTimer = getg().simFiring"),
	after("wakeup-receive", whyLate, "runtime/tribune_points.go", "func simAfter(class int) {",
		"if getg().simWokenByTimer { simAfterTimer() }"),
	after("wakeup-point", whyLate, "runtime/tribune_pace.go", "func simPassPaced(gp *g, object uintptr, class int) {",
		"woken := gp.simWokenByTimer\ngp.simWokenByTimer = false\nif woken { class = simAlways }"),
	after("wakeup-delay", whyLate, "runtime/tribune_pace.go", "d.delay = max(simStall(), simLateness(gp))",
		"if woken && d.delay == 0 { d.delay = simTimerLateness(gp) }"),
}
