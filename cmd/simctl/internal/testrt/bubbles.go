package testrt

import (
	_ "embed"

	"tribune/sim/detrt/overlay"
)

//go:embed runtime_bubbles.go.txt
var runtimeBubbles string

const (
	whyMembers = "goroutines, channels and timers belong to the inner bubble in which they were made"
	whyClock   = "an inner bubble has its own clock and timers"
	whyOutside = "Go ends a program that uses the objects of a bubble from outside"
)

// bubbles has the patches that let a test use testing/synctest, although the simulation is a bubble itself.
var bubbles = []overlay.Patch{
	{Name: "bubbles", Why: "the functions of inner bubbles", File: "runtime/tribune_bubbles.go", New: runtimeBubbles},
	after("bubble-run", "bubbles cannot be nested", "runtime/synctest.go", "func synctestRun(f func()) {",
		"if simInGuest() { simRunBubble(f); return }"),
	after("bubble-wait", "Wait would wait for the whole simulation", "runtime/synctest.go", "func synctestWait() {",
		"if simInGuest() { simWaitInBubble(); return }"),
	after("bubble-status", "an inner bubble counts its goroutines", "runtime/synctest.go",
		"changegstatus(gp *g, oldval, newval uint32) {", "if gp.simBubble != nil { simChangeStatus(gp, oldval, newval) }"),
	after("bubble-exit", "the end of a goroutine happens before Wait returns", "runtime/proc.go", "func goexit1() {",
		"if gp := getg(); raceenabled && gp.simBubble != nil { racereleasemergeg(gp, gp.simBubble.raceaddr()) }"),

	after("bubble-of-goroutine", whyMembers, "runtime/runtime2.go", "\tsimNode *simNode",
		"simBubble *synctestBubble\nsimSleepsInBubble, simKeepsBubbleBusy bool"),
	after("bubble-of-channel", whyMembers, "runtime/chan.go", "\tbubble   *synctestBubble", "simBubbleID uint64"),
	after("bubble-of-timer", whyMembers, "runtime/time.go", "\tisSending atomic.Int32", "simBubble *synctestBubble"),
	after("bubble-new-goroutine", whyMembers, "runtime/proc.go", "\tnewg.gopc = callerpc", "newg.simBubble = simBubbleOf(callergp)"),
	after("bubble-new-channel", whyMembers, "runtime/chan.go", "\t\tc.bubble = b", "c.simBubbleID = simBubbleID()"),
	after("bubble-new-timer", whyMembers, "runtime/time.go", "\tt.timer.init(nil, nil)", "t.simBubble = simBubbleOf(getg())"),
	{
		Name: "bubble-wait-group", Why: "a WaitGroup belongs to an inner bubble or to none", File: "runtime/synctest.go",
		Old: "return getg().bubble != nil", New: "return simBubbleID() != 0",
	},
	{
		Name: "bubble-wait-group-id", Why: "see bubble-wait-group", File: "runtime/synctest.go",
		Old: "getg().bubble.id", New: "simBubbleID()", Times: 2,
	},

	after("bubble-now", whyClock, "runtime/time.go", "func time_runtimeNow() (sec int64, nsec int32, mono int64) {",
		"if b := simBubbleOf(getg()); b != nil { return b.now / 1e9, int32(b.now % 1e9), 0 }"),
	after("bubble-nano", whyClock, "runtime/time.go", "func time_runtimeNano() int64 {",
		"if b := simBubbleOf(getg()); b != nil { return b.now }"),
	{Name: "bubble-timer-set", Why: whyClock, File: "runtime/time.go", Old: "= simWhen(", New: "= simWhenInBubble(", Times: 2},
	{
		Name: "bubble-timer-heap", Why: whyClock, File: "runtime/time.go",
		Old: "ts = &bubble.timers", New: "ts = &simClockOf(t, bubble).timers",
	},
	{
		Name: "bubble-timer-due", Why: whyClock, File: "runtime/time.go",
		Old: "when <= bubble.now", New: "when <= simClockOf(t, bubble).now",
	},
	{
		Name: "bubble-timer-run", Why: whyClock, File: "runtime/time.go",
		Old: "t.unlockAndRun(bubble.now,", New: "t.unlockAndRun(simClockOf(t, bubble).now,",
	},
	{
		Name: "bubble-timer-channel", Why: whyClock, File: "runtime/time.go",
		Old: "now = getg().bubble.now", New: "now = simClockOf(t, getg().bubble).now",
	},

	{
		Name: "bubble-outside-channel", Why: whyOutside, File: "runtime/chan.go", Times: 5,
		Old: "getg().bubble != c.bubble {", New: "getg().bubble != c.bubble || simIsForeign(c) {",
	},
	{
		Name: "bubble-outside-select", Why: whyOutside, File: "runtime/select.go",
		Old: "getg().bubble != cas.c.bubble {", New: "getg().bubble != cas.c.bubble || simIsForeign(cas.c) {",
	},
	{
		Name: "bubble-outside-timer", Why: whyOutside, File: "runtime/time.go", Times: 2,
		Old: "t.isFake && getg().bubble == nil {",
		New: "t.isFake && getg().bubble == nil || t.simBubble != nil && getg().simBubble == nil {",
	},
	{
		Name: "bubble-outside-cond", Why: whyOutside, File: "runtime/sema.go", Times: 2,
		Old: "getg().bubble != s.g.bubble {",
		New: "getg().bubble != s.g.bubble || simBubbleOf(s.g) != nil && getg().simBubble != s.g.simBubble {",
	},

	after("bubble-header", "the header of a stack names the bubble", "runtime/tribune_process.go",
		`stringslite.TrimSuffix(status, " (durable)"))`, "simPrintBubble(gp)"),
	after("bubble-old-timers", "Go refuses bubbles with the timers of Go 1.22, see detrt.OldTimers",
		"testing/synctest/synctest.go", "func Test(t *testing.T, f func(*testing.T)) {", "simRefuseOldTimers()"),
	{
		Name: "bubble-old-timers-check", Why: "see bubble-old-timers", File: "testing/synctest/tribune.go",
		New: `package synctest

import "time"

func simRefuseOldTimers() {
	if cap(time.After(0)) > 0 {
		panic("synctest.Run not supported with asynctimerchan!=0")
	}
}
`,
	},
}
