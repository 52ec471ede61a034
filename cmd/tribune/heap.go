package main

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// minHeadroom is how many bytes the process may allocate between two garbage collections, however small its heap.
// By default that is only as much as is live, so a busy agent with little data would collect many times a second.
const minHeadroom = 20 << 20

// keepHeadroom adjusts the garbage collector after each of its cycles, unless the user has configured it.
func keepHeadroom() {
	if os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	debug.SetGCPercent(gcPercent(live[0].Value.Uint64()))
	runtime.AddCleanup(new(*byte), func(struct{}) { keepHeadroom() }, struct{}{})
}

// gcPercent returns the value of GOGC for a live heap of the given size.
func gcPercent(live uint64) int {
	const minHeap = 4 << 20 // the runtime's own, which it also scales by GOGC
	return int(max(100, 100*minHeadroom/max(live, minHeap)))
}
