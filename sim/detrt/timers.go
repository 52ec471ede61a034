package detrt

import (
	_ "embed"

	"tribune/sim/detrt/overlay"
)

//go:embed runtime_timers.go.txt
var runtimeTimers string

// timerHeap has the patches that keep the bubble's heap of timers up to date. Stock Go only marks a timer that is
// stopped, or on which no goroutine waits any more, and removes it at a moment that depends on the other timers.
// But a timer that is still in the heap behaves differently: it draws no new tie-breaker, for example. So a timer that
// is not yet due, such as that of a later fault, would change the run.
var timerHeap = []overlay.Patch{{
	Name: "runtime-timers",
	Why:  "the functions that order, move and remove timers",
	File: "runtime/tribune_timers.go",
	New:  runtimeTimers,
}, {
	Name: "timer-index",
	Why:  "moving or removing a timer needs its index in the heap",
	File: "runtime/time.go",
	Old: `	rand    uint32 // randomizes order of timers at same instant; only set when isFake
`,
	New: `	rand    uint32 // randomizes order of timers at same instant; only set when isFake
	simIndex uint32
`,
}, {
	Name: "timer-index-up",
	Why:  "stores the index of a timer in the heap",
	File: "runtime/time.go",
	Old:  "		heap[i] = heap[p]\n",
	New:  "		heap[i] = heap[p]\n		heap[i].timer.simIndex = uint32(i)\n",
}, {
	Name: "timer-index-down",
	Why:  "stores the index of a timer in the heap",
	File: "runtime/time.go",
	Old:  "		heap[i] = heap[c]\n",
	New:  "		heap[i] = heap[c]\n		heap[i].timer.simIndex = uint32(i)\n",
}, {
	Name: "timer-index-end",
	Why:  "stores the index of a timer in the heap",
	File: "runtime/time.go",
	Old: `	if heap[i].timer != tw.timer {
		heap[i] = tw
	}
`,
	New: `	heap[i] = tw
	tw.timer.simIndex = uint32(i)
`,
	Times: 2,
}, {
	Name: "timer-move",
	Why:  "stock Go only marks a timer that is reset to an earlier time, and later scans the whole heap for it",
	File: "runtime/time.go",
	Old: `	if t.state&timerHeaped != 0 {
		t.state |= timerModified
		if t.state&timerZombie != 0 {
			// In`,
	New: `	if t.state&timerHeaped != 0 && simOn && t.isFake {
		simMoveTimer(t)
	} else if t.state&timerHeaped != 0 {
		t.state |= timerModified
		if t.state&timerZombie != 0 {
			// In`,
}, {
	Name: "timer-stop",
	Why:  "a stopped timer would stay in the heap for a while",
	File: "runtime/time.go",
	Old: `	if t.state&timerHeaped != 0 {
		t.state |= timerModified
		if t.state&timerZombie == 0 {
`,
	New: `	if t.state&timerHeaped != 0 && simOn && t.isFake {
		simRemoveTimer(t)
	} else if t.state&timerHeaped != 0 {
		t.state |= timerModified
		if t.state&timerZombie == 0 {
`,
}, {
	Name: "timer-unblock",
	Why:  "a channel timer on which no goroutine waits would stay in the heap for a while",
	File: "runtime/time.go",
	Old:  "	t.blocked--\n",
	New: `	t.blocked--
	if t.blocked == 0 && t.state&timerHeaped != 0 && simOn && t.isFake {
		simRemoveTimer(t)
	}
`,
}}
