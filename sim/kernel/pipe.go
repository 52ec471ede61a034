package kernel

import (
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/deadline"
	"tribune/sim/detrt"
)

// pipeSize is the capacity of a pipe in bytes.
const pipeSize = 64 << 10

// pipe is the buffer between two ends.
type pipe struct {
	data             []byte
	readers, writers int
	change           deadline.Signal
}

// end is one end of a pipe.
type end struct {
	*pipe
	writes bool
}

func pipe2(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	both := &pipe{readers: 1, writers: 1}
	flags := int(c.Args[1]) & unix.O_NONBLOCK
	from, to := p.add(&end{both, false}, unix.O_RDONLY|flags), p.add(&end{both, true}, unix.O_WRONLY|flags)
	put(c, 0, [2]int32{int32(from), int32(to)})
	return 0, 0
}

func (e *end) read(b []byte) (int, syscall.Errno) {
	switch {
	case len(e.data) > 0:
		n := copy(b, e.data)
		e.data = e.data[n:]
		e.change.Broadcast()
		return n, 0
	case e.writers == 0 || len(b) == 0:
		return 0, 0
	}
	return 0, unix.EAGAIN
}

func (e *end) write(b []byte) (int, syscall.Errno) {
	n := min(len(b), pipeSize-len(e.data))
	switch {
	case e.readers == 0:
		return 0, unix.EPIPE
	case n == 0 && len(b) > 0:
		return 0, unix.EAGAIN
	}
	e.data = append(e.data, b[:n]...)
	e.change.Broadcast()
	return n, 0
}

func (e *end) ready(write bool) <-chan struct{} {
	if write && (e.readers == 0 || len(e.data) < pipeSize) || !write && (e.writers == 0 || len(e.data) > 0) {
		return nil
	}
	return e.change.Wait()
}

func (e *end) stat() fileStat { return fileStat{mode: unix.S_IFIFO | 0o600} }

func (e *end) close() syscall.Errno {
	if e.writes {
		e.writers--
	} else {
		e.readers--
	}
	e.change.Broadcast()
	return 0
}
