package rpc

import (
	"context"
	"runtime"
	"sync"
	"time"

	"google.golang.org/grpc/mem"

	"tribune/impl/fault"
	"tribune/impl/internal/memory"
)

// The rows of a large response are shared with the server's state, but encoding them takes memory
// and time. A hundred clients that read 100,000 keys at once would use gigabytes, and keep a leader
// busy until it loses its leadership. So a server encodes and sends only a few large responses at a time.
// The others wait, and are refused after slotWait.

// rowCounter is the response to a read that may have many rows, or large ones.
type rowCounter interface{ Rows() int }

// isLarge reports whether a response needs a slot. It also returns the response's size, or 0 if the number of its rows
// decides: measuring those is work that needs the slot.
func isLarge(response any) (size int, large bool) {
	c, ok := response.(rowCounter)
	if !ok || c.Rows() > largeResponseRows {
		return 0, ok
	}
	size = memory.Size(response)
	return size, size > memory.Large
}

const (
	largeResponseRows = 1000             // a response with more rows needs a slot
	slotWait          = 4 * time.Second  // maximum wait for a slot; less than the timeout of a forwarded read
	slotTimeout       = 10 * time.Second // a slow reader loses its slot after this time
	minSlots          = 2
)

// msgBusy is the error message for a refused large response.
const msgBusy = "this server is sending too many large responses: try again later, or read less at a time"

// sendSlots is a semaphore that limits the large responses in flight.
type sendSlots chan struct{}

func newSendSlots() sendSlots { return make(sendSlots, max(minSlots, runtime.GOMAXPROCS(0))) }

// take waits for a slot, and fails with fault.Busy after slotWait. The slot is freed by the returned
// function, or after slotTimeout.
func (s sendSlots) take(ctx context.Context) (release func(), err error) {
	timeout := time.NewTimer(slotWait)
	defer timeout.Stop()
	select {
	case s <- struct{}{}:
	case <-timeout.C:
		return nil, fault.New(fault.Busy, msgBusy)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	free := sync.OnceFunc(func() { <-s })
	timer := time.AfterFunc(slotTimeout, free)
	return func() {
		timer.Stop()
		free()
	}, nil
}

// largeResponse is a large response with the function that frees its slot.
type largeResponse struct {
	response any
	size     int // see isLarge
	release  func()
}

// marshal encodes the response. The slot is freed when gRPC releases the bytes, or at once if encoding
// fails or the result is too small for gRPC's buffer pooling.
func (r *largeResponse) marshal(m msgpack) (mem.BufferSlice, error) {
	if r.size == 0 {
		r.size = memory.Size(r.response)
	}
	b, err := m.EncodeSized(r.response, min(r.size, maxResponseSize))
	if err != nil || mem.IsBelowBufferPoolingThreshold(cap(b)) {
		r.release()
		return mem.BufferSlice{mem.SliceBuffer(b)}, err
	}
	return mem.BufferSlice{mem.NewBuffer(&b, releaseFunc(r.release))}, nil
}

// releaseFunc is a mem.BufferPool whose Put calls the function. gRPC calls Put once a message has been written to
// its connection or dropped.
type releaseFunc func()

var _ mem.BufferPool = releaseFunc(nil)

// Get implements mem.BufferPool.
func (releaseFunc) Get(length int) *[]byte {
	b := make([]byte, length)
	return &b
}

// Put implements mem.BufferPool.
func (f releaseFunc) Put(*[]byte) { f() }
