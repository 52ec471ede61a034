package kernel

import (
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// maxBatch is the number of messages at which Linux cuts off a batch of sendmmsg.
const maxBatch = maxVectors

// sendmmsg sends messages until one fails, or is sent only in part. It returns an error only if it has sent none.
func sendmmsg(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if _, _, err := p.socketObject(c); err != 0 {
		return 0, err
	}
	count := min(int(uint32(c.Args[2])), maxBatch)
	for i := range count {
		n, err := p.sendMessage(c, i, c.Args[3])
		if err != 0 {
			return writeResult(i, err)
		}
		setTransferred(c, i, n)
		if int(n) < int(totalLen(messageVectors(c, i))) {
			return uintptr(i + 1), 0
		}
	}
	return uintptr(count), 0
}

// recvmmsg receives a batch of messages. A blocking call waits for all of them, unless it has MSG_WAITFORONE.
// As on Linux, its timeout does not interrupt a wait: it is checked after each message.
func recvmmsg(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	var deadline time.Time
	if c.Args[4] != 0 {
		timeout := *(*unix.Timespec)(c.Pointer(4))
		if !isValidDuration(timeout) {
			return 0, unix.EINVAL
		}
		deadline = time.Now().Add(time.Duration(timeout.Nano()))
	}
	_, d, err := p.socketObject(c)
	if err != 0 {
		return 0, err
	}
	count := int(uint32(c.Args[2]))
	flags := c.Args[3]
	for i := range count {
		n, err := p.receiveMessage(c, i, flags)
		if err != 0 {
			if i > 0 && err != unix.EAGAIN {
				d.deferredError = err
			}
			return writeResult(i, err)
		}
		setTransferred(c, i, n)
		if flags&unix.MSG_WAITFORONE != 0 {
			flags |= unix.MSG_DONTWAIT
		}
		if deadline.IsZero() {
			continue
		}
		left := max(time.Until(deadline), 0)
		put(c, 4, unix.NsecToTimespec(int64(left)))
		if left == 0 {
			return uintptr(i + 1), 0
		}
	}
	return uintptr(count), 0
}

// setTransferred reports the number of bytes of the i-th message of a batch.
func setTransferred(c detrt.Call, i int, n uintptr) {
	(*batchEntry)(unsafe.Pointer(messageHeader(c, i))).transferred = uint32(n)
}

// takeDeferredError returns and clears the error that ended a batch of recvmmsg after its first message.
func (d *description) takeDeferredError() syscall.Errno {
	err := d.deferredError
	d.deferredError = 0
	return err
}
