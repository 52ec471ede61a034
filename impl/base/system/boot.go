package system

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"
)

// Boot identifies a start of the machine, and of the container of this process. Its fields come from Linux's /proc, and
// are zero where they are unknown.
type Boot struct {
	ID        string `json:",omitempty"` // the kernel's boot ID
	InitStart int64  `json:",omitempty"` // the start time of process 1, which is another one in each container
}

// CurrentBoot returns the boot in which this process runs.
func CurrentBoot() Boot {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // empty if it is unknown
	return Boot{ID: strings.TrimSpace(string(id)), InitStart: startTime(1)}
}

// Differs reports whether b and other are known to be different boots.
func (b Boot) Differs(other Boot) bool {
	return knownToDiffer(b.ID, other.ID) || knownToDiffer(b.InitStart, other.InitStart)
}

func knownToDiffer[T comparable](a, b T) bool {
	var unknown T
	return a != unknown && b != unknown && a != b
}

// startTime returns when a process has started, in hundredths of a second since the machine has; 0: unknown.
func startTime(pid int) int64 {
	const field = 19 // starttime in proc_pid_stat(5), counted from the field after the command's name

	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // empty if the process has ended, or is hidden
	afterName := stat[bytes.LastIndexByte(stat, ')')+1:]      // the name may contain spaces and ')'
	fields := strings.Fields(string(afterName))
	if len(fields) <= field {
		return 0
	}
	start, _ := strconv.ParseInt(fields[field], 10, 64) // 0 after an error
	return start
}
