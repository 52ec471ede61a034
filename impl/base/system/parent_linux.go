package system

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
)

// terminateWithParent makes the kernel send SIGTERM to a command when this process dies. The kernel
// also does so when the thread that started the command ends, so the calling goroutine is locked to its
// thread. The caller must call release after the command has exited. The signal can arrive more than once: the
// threads of a killed process exit one by one, and the command is reparented each time.
func terminateWithParent(attr *syscall.SysProcAttr) (release func()) {
	runtime.LockOSThread()
	attr.Pdeathsig = syscall.SIGTERM
	return runtime.UnlockOSThread
}

// parents maps each process of the machine to its parent.
func parents() map[int]int {
	parents := map[int]int{}
	stats, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	for _, name := range stats {
		text, _ := os.ReadFile(name) // empty if the process has ended
		var pid, parent int
		var state string
		if i := bytes.LastIndexByte(text, ')'); i > 0 { // skip the command name, which may contain ')'
			_, _ = fmt.Sscan(string(text), &pid)
			_, _ = fmt.Sscan(string(text[i+1:]), &state, &parent)
			parents[pid] = parent
		}
	}
	return parents
}

// isZombie reports whether a process has ended, but its parent has not waited for it yet.
func isZombie(pid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // empty if the process has ended
	return bytes.Contains(status, []byte("\nState:\tZ"))
}
