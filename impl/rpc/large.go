package rpc

import (
	"context"
	"runtime"
	"sync"
	"time"

	"google.golang.org/grpc/mem"

	"tribune/impl/fault"
)

// The rows of a large response are shared with the server's state, but its encoded form takes memory
// and time. A hundred clients that read 100,000 keys at once would use gigabytes, and keep a leader
// busy until it loses its leadership. So a server encodes and sends only a few large responses at a time.
// Further ones wait, and are refused after a time limit.

// rowCounter is a response that may have many rows.
type rowCounter interface{ Rows() int }

const (
	manyRows    = 1000
	slotWait    = 4 * time.Second  // wait for a slot: less than the caller's time limit
	slotTimeout = 10 * time.Second // a slow reader loses its slot after this time
	minSlots    = 2
)

// textBusy is the error for a refused large response.
const textBusy = "this server is sending too many large responses: try again later, or read less at a time"

// sendSlots limits the large responses in transmission.
type sendSlots chan struct{}

func newSendSlots() sendSlots { return make(sendSlots, max(minSlots, runtime.GOMAXPROCS(0))) }

// take waits for a slot. The slot is freed by the returned function, or after slotTimeout.
func (s sendSlots) take(ctx context.Context) (done func(), err error) {
	timeout := time.NewTimer(slotWait)
	defer timeout.Stop()
	select {
	case s <- struct{}{}:
	case <-timeout.C:
		return nil, fault.New(fault.Busy, textBusy)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	end := sync.OnceFunc(func() { <-s })
	timer := time.AfterFunc(slotTimeout, end)
	return func() {
		timer.Stop()
		end()
	}, nil
}

// sendSlot is a large response in transmission.
type sendSlot struct {
	response any
	done     func()
}

// marshal encodes the response. The slot is freed when gRPC releases the bytes.
func (s *sendSlot) marshal(m msgpack) (mem.BufferSlice, error) {
	b, err := m.Encode(s.response)
	if err != nil || mem.IsBelowBufferPoolingThreshold(cap(b)) {
		s.done()
		return mem.BufferSlice{mem.SliceBuffer(b)}, err
	}
	return mem.BufferSlice{mem.NewBuffer(&b, releaseFunc(s.done))}, nil
}

// releaseFunc is called once a message has been written to its connection or dropped.
type releaseFunc func()

var _ mem.BufferPool = releaseFunc(nil)

// Get implements mem.BufferPool.
func (releaseFunc) Get(length int) *[]byte {
	b := make([]byte, length)
	return &b
}

// Put implements mem.BufferPool.
func (s releaseFunc) Put(*[]byte) { s() }
