package kernel

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// readClock returns the time, in nanoseconds, of the clock whose ID is the call's first argument.
func (p *Process) readClock(c detrt.Call) (int64, syscall.Errno) {
	now := time.Now() // called for every clock ID, because the runtime counts clock reads to advance time in busy loops
	switch int32(c.Args[0]) {
	case unix.CLOCK_REALTIME, unix.CLOCK_REALTIME_COARSE, unix.CLOCK_TAI:
		return now.UnixNano(), 0
	case unix.CLOCK_MONOTONIC, unix.CLOCK_MONOTONIC_COARSE, unix.CLOCK_MONOTONIC_RAW, unix.CLOCK_BOOTTIME:
		return int64(p.uptime()), 0
	case unix.CLOCK_PROCESS_CPUTIME_ID, unix.CLOCK_THREAD_CPUTIME_ID:
		return 0, 0 // computation takes no time
	default:
		return 0, unix.EINVAL // as on a machine without such a clock
	}
}

func (p *Process) uptime() time.Duration {
	if p.Uptime == nil {
		return time.Duration(detrt.Nanos())
	}
	return p.Uptime()
}

func clockGettime(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	now, err := p.readClock(c)
	if err == 0 {
		put(c, 1, unix.NsecToTimespec(now))
	}
	return 0, err
}

func clockGetres(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	_, err := p.readClock(c)
	if err == 0 {
		put(c, 1, unix.Timespec{Nsec: 1})
	}
	return 0, err
}

func gettimeofday(_ *Process, c detrt.Call) (uintptr, syscall.Errno) {
	put(c, 0, unix.NsecToTimeval(time.Now().UnixNano()))
	return 0, 0
}

func nanosleep(_ *Process, c detrt.Call) (uintptr, syscall.Errno) {
	return 0, sleep(*(*unix.Timespec)(c.Pointer(0)))
}

func clockNanosleep(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if c.Args[1]&unix.TIMER_ABSTIME != 0 {
		return 0, p.unsupportedFeature(c, "the flag TIMER_ABSTIME")
	}
	return 0, sleep(*(*unix.Timespec)(c.Pointer(2)))
}

func isValidDuration(t unix.Timespec) bool { return t.Sec >= 0 && t.Nsec >= 0 && t.Nsec < 1e9 }

func sleep(t unix.Timespec) syscall.Errno {
	if !isValidDuration(t) {
		return unix.EINVAL
	}
	time.Sleep(time.Duration(t.Nano()))
	return 0
}
