package detrt

import (
	_ "embed"

	"tribune/sim/overlay"
)

//go:embed runtime_faster.go.txt
var runtimeFaster string

// Faster returns the patches that only make runs faster. They belong together: if one
// of them does not fit a Go version, the build uses none of them.
func Faster() []overlay.Patch { return faster }

// faster has patches that remove work. While one thread runs at a time, channels and timers need no
// locks against other threads. Taking such a lock only marks the thread as holding a lock, so
// that its goroutine is not preempted.
var faster = []overlay.Patch{{
	Name: "runtime-faster",
	Why:  "the function that timer-move calls",
	File: "runtime/tribune_faster.go",
	New:  runtimeFaster,
}, {
	Name:  "lock-channel",
	Why:   "no other thread runs, and atomic operations take time",
	File:  "runtime/chan.go",
	Old:   "lock(&c.lock)",
	New:   "lockSingleP(&c.lock)",
	Times: 15,
}, {
	Name: "lock-channel-park",
	Why:  "no other thread runs, and atomic operations take time",
	File: "runtime/chan.go",
	Old:  "	unlock((*mutex)(chanLock))\n",
	New:  "	unlockSingleP((*mutex)(chanLock))\n",
}, {
	Name:  "lock-bubble",
	Why:   "no other thread runs, and atomic operations take time",
	File:  "runtime/synctest.go",
	Old:   "lock(&bubble.mu)",
	New:   "lockSingleP(&bubble.mu)",
	Times: 10,
}, {
	Name:  "lock-timers", // locks of a timer, of sends on its channel, and of a timer heap
	Why:   "no other thread runs, and atomic operations take time",
	File:  "runtime/time.go",
	Old:   "lock(&t",
	New:   "lockSingleP(&t",
	Times: 11,
}, {
	Name: "no-wakeup",
	Why:  "a new runnable goroutine starts a search for another thread, but there is no P for one",
	File: "runtime/proc.go",
	Old: `func wakep() {
`,
	New: `func wakep() {
	if simOn {
		return
	}
`,
}, {
	Name: "timer-index",
	Why:  "timer-move needs the index of a timer in the heap",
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
	Name:  "timer-zombies",
	Why:   "when many timers are stopped, stock Go purges them from a P's heap, but not from the bubble's heap",
	File:  "runtime/time.go",
	Old:   "= ts == &getg().m.p.ptr().timers && ",
	New:   "= (simOn || ts == &getg().m.p.ptr().timers) && ",
	Times: 2,
}, {
	Name: "huge-pages",
	Why:  "the kernel would clear and map the heap of a large world in pages of 4 KB",
	File: "runtime/mheap.go",
	Old:  "	sysMap(unsafe.Pointer(v), nBase-v, &gcController.heapReleased, \"heap\")\n",
	New: `	sysMap(unsafe.Pointer(v), nBase-v, &gcController.heapReleased, "heap")
	if simOn {
		sysHugePage(unsafe.Pointer(v), nBase-v)
	}
`,
}}
