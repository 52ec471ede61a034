//go:build tribune_sim

package detrt

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	_ "unsafe" // for go:linkname
)

//go:linkname simCanFork runtime.simCanFork
func simCanFork() bool

//go:linkname simFork runtime.simFork
func simFork(clone, flags uintptr) (pid, errno uintptr)

// Fork copies the process of a run. It returns the ID of the new process, and 0 in that process, which continues the
// run exactly as the original would. The copy has the same parent as the original, which thus can wait for it.
//
// Call it on a goroutine of the world. The error is errors.ErrUnsupported in a build with -race, -asan or -msan,
// and while a goroutine of the run is locked to its thread.
func Fork() (pid int, err error) {
	if !simCanFork() {
		return 0, errors.ErrUnsupported
	}
	r, errno := simFork(syscall.SYS_CLONE, syscall.CLONE_PARENT|uintptr(syscall.SIGCHLD))
	if errno != 0 {
		return 0, os.NewSyscallError("clone", syscall.Errno(errno))
	}
	if r == 0 {
		// The first LockOSThread starts a thread, as it has in the original before the run. That draws a random number.
		OutOfBand(func() {
			runtime.LockOSThread()
			runtime.UnlockOSThread()
		})
	}
	return int(r), nil
}
