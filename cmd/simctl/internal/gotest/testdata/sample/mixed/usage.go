package mixed

import (
	"bytes"
	"fmt"
	"os"
	"runtime/metrics"
)

// These functions hide what they lack, as libraries for metrics do.

func hasResidentSize() bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", os.Getpid()))
	return bytes.Contains(status, []byte("VmRSS:"))
}

func hasDescriptors() bool {
	entries, _ := os.ReadDir("/proc/self/fd")
	return len(entries) > 0
}

func hasHeap() bool {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() > 0
}
