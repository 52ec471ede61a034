package kernel

import (
	"cmp"
	"path"
	"slices"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// tuning holds settings of a process that have no effect on a simulated run. The program can read them back. Linux keeps
// some of them for each thread; here a process has one set.
type tuning struct {
	nice       int32
	ioPriority uintptr
	policy     uintptr // of the scheduler, such as SCHED_BATCH
	priority   int32   // within a real-time policy
	name       string  // set by PR_SET_NAME

	dumpable, keepsCapabilities, noNewPrivileges, noHugePages, isSubreaper, parentDeathSignal, timerSlack uintptr
}

const defaultTimerSlack = 50_000 // ns

func initialTuning() tuning { return tuning{dumpable: 1, timerSlack: defaultTimerSlack} }

// isSelf reports whether the ID in a call refers to the calling process.
func isSelf(id uintptr) bool { return int32(id) == 0 || int32(id) == pid }

// Nice values range from minNice to maxNice.
const minNice, maxNice = -20, 19

func setpriority(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if uint32(c.Args[0]) > unix.PRIO_USER {
		return 0, unix.EINVAL
	}
	if isSelf(c.Args[1]) {
		p.tuning.nice = min(max(int32(c.Args[2]), minNice), maxNice)
	}
	return 0, 0
}

// getpriority returns 20 minus the nice value, as the system call of Linux does, so that the result is positive.
func getpriority(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if uint32(c.Args[0]) > unix.PRIO_USER {
		return 0, unix.EINVAL
	}
	return uintptr(maxNice + 1 - p.tuning.nice), 0
}

func ioprioSet(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if isSelf(c.Args[1]) {
		p.tuning.ioPriority = c.Args[2]
	}
	return 0, 0
}

func ioprioGet(p *Process, _ detrt.Call) (uintptr, syscall.Errno) { return p.tuning.ioPriority, 0 }

func schedSetscheduler(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if c.Args[2] == 0 {
		return 0, unix.EINVAL
	}
	if isSelf(c.Args[0]) {
		p.tuning.policy = c.Args[1]
		p.tuning.priority = *(*int32)(c.Pointer(2))
	}
	return 0, 0
}

func schedSetparam(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	return schedSetscheduler(p, c.Shift(1).Set(1, p.tuning.policy))
}

func schedGetscheduler(p *Process, _ detrt.Call) (uintptr, syscall.Errno) { return p.tuning.policy, 0 }

func schedGetparam(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	put(c, 1, p.tuning.priority)
	return 0, 0
}

// schedRRGetInterval reports the default time slice of SCHED_RR, whatever the policy.
func schedRRGetInterval(_ *Process, c detrt.Call) (uintptr, syscall.Errno) {
	const timeSlice = 100 * time.Millisecond
	put(c, 1, unix.NsecToTimespec(int64(timeSlice)))
	return 0, 0
}

// priorityBound returns the handler of sched_get_priority_min or sched_get_priority_max. Only the real-time policies
// have priorities other than 0.
func priorityBound(realTime uintptr) handler {
	const schedFIFO, schedRR = 1, 2
	return func(_ *Process, c detrt.Call) (uintptr, syscall.Errno) {
		if c.Args[0] == schedFIFO || c.Args[0] == schedRR {
			return realTime, 0
		}
		return 0, 0
	}
}

// schedGetaffinity reports all CPUs of the machine, and returns the size of their mask.
func schedGetaffinity(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	const wordSize = 8
	cpus := max(p.CPUs, 1)
	capacity := int(uint32(c.Args[1]))
	if 8*capacity < cpus || capacity%wordSize != 0 {
		return 0, unix.EINVAL
	}
	words := (cpus + 8*wordSize - 1) / (8 * wordSize)
	mask := make([]byte, words*wordSize)
	for cpu := range cpus {
		mask[cpu/8] |= 1 << (cpu % 8)
	}
	c.Write(2, mask)
	return uintptr(len(mask)), 0
}

// schedSetaffinity accepts any CPUs, since a program may be configured for a larger machine than the simulated one.
func schedSetaffinity(_ *Process, c detrt.Call) (uintptr, syscall.Errno) {
	mask := c.Bytes(2, uintptr(uint32(c.Args[1])))
	if !slices.ContainsFunc(mask, func(cpus byte) bool { return cpus != 0 }) {
		return 0, unix.EINVAL
	}
	return 0, 0
}

// getcpu reports the first CPU and the first NUMA node.
func getcpu(_ *Process, c detrt.Call) (uintptr, syscall.Errno) {
	put(c, 0, uint32(0))
	put(c, 1, uint32(0))
	return 0, 0
}

// mlockall has no effect, since there is no swap space.
func mlockall(_ *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if c.Args[0]&(unix.MCL_CURRENT|unix.MCL_FUTURE) == 0 {
		return 0, unix.EINVAL
	}
	return 0, 0
}

// prctl handles the options that every kernel has. The others fail as in a kernel that was built without them.
func prctl(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	t, value := &p.tuning, c.Args[1]
	switch int32(c.Args[0]) {
	case unix.PR_SET_NAME:
		t.name = nameArgument(c)
	case unix.PR_GET_NAME:
		put(c, 1, p.threadName())
	case unix.PR_SET_DUMPABLE:
		return 0, setWithin(&t.dumpable, value, 0, 1)
	case unix.PR_GET_DUMPABLE:
		return t.dumpable, 0
	case unix.PR_SET_KEEPCAPS:
		return 0, setWithin(&t.keepsCapabilities, value, 0, 1)
	case unix.PR_GET_KEEPCAPS:
		return t.keepsCapabilities, 0
	case unix.PR_SET_NO_NEW_PRIVS:
		return 0, setWithin(&t.noNewPrivileges, value, 1, 1)
	case unix.PR_GET_NO_NEW_PRIVS:
		return t.noNewPrivileges, 0
	case unix.PR_SET_THP_DISABLE:
		t.noHugePages = min(value, 1)
	case unix.PR_GET_THP_DISABLE:
		return t.noHugePages, 0
	case unix.PR_SET_CHILD_SUBREAPER: // commands have no children
		t.isSubreaper = min(value, 1)
	case unix.PR_GET_CHILD_SUBREAPER:
		put(c, 1, int32(t.isSubreaper))
	case unix.PR_SET_PDEATHSIG: // the parent never ends
		const lastSignal = 64
		return 0, setWithin(&t.parentDeathSignal, value, 0, lastSignal)
	case unix.PR_GET_PDEATHSIG:
		put(c, 1, int32(t.parentDeathSignal))
	case unix.PR_SET_TIMERSLACK:
		t.timerSlack = cmp.Or(value, defaultTimerSlack)
	case unix.PR_GET_TIMERSLACK:
		return t.timerSlack, 0
	case unix.PR_SET_PTRACER: // there are no other processes that could trace this one
	case unix.PR_CAPBSET_READ: // all capabilities are in the bounding set, although the user has none
		const lastCapability = 40
		if value > lastCapability {
			return 0, unix.EINVAL
		}
		return 1, 0
	case unix.PR_CAPBSET_DROP, unix.PR_SET_SECUREBITS, unix.PR_SET_MM:
		return 0, unix.EPERM
	case unix.PR_GET_SECUREBITS:
	default:
		return 0, p.reportVariant(prctlOptions, "option %d", int32(c.Args[0]))
	}
	return 0, 0
}

// capget reports no capabilities. The version in its header determines the size of the result.
func capget(_ *Process, c detrt.Call) (uintptr, syscall.Errno) {
	const version1, version2, version3 = 0x19980330, 0x20071026, 0x20080522
	type sets struct{ Effective, Permitted, Inheritable uint32 }
	switch *(*uint32)(c.Pointer(0)) {
	case version1:
		put(c, 1, sets{})
	case version2, version3:
		put(c, 1, [2]sets{})
	default: // without a buffer, this is how a program asks for the kernel's version
		put(c, 0, uint32(version3))
		if c.Args[1] != 0 {
			return 0, unix.EINVAL
		}
	}
	return 0, 0
}

// setWithin stores a value, or returns EINVAL if that is out of range.
func setWithin(setting *uintptr, value, low, high uintptr) syscall.Errno {
	if value < low || value > high {
		return unix.EINVAL
	}
	*setting = value
	return 0
}

// maxThreadName is the length of the longest name of a thread.
const maxThreadName = 15

// nameArgument returns the argument of PR_SET_NAME, which needs no NUL if it has the full length.
func nameArgument(c detrt.Call) string {
	name := unsafe.Slice((*byte)(c.Pointer(1)), maxThreadName)
	for i := range name {
		if name[i] == 0 {
			return string(name[:i])
		}
	}
	return string(name)
}

// threadName returns the result of PR_GET_NAME: by default the name of the executable.
func (p *Process) threadName() (name [maxThreadName + 1]byte) {
	copy(name[:maxThreadName], cmp.Or(p.tuning.name, path.Base(p.program)))
	return name
}
