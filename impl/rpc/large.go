package rpc

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"time"

	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/peer"

	"tribune/impl/base/fault"
	"tribune/impl/base/memory"
	"tribune/impl/base/sizes"
)

// The rows of a response are shared with the server's state, but encoding them takes memory and time. A hundred clients
// that read 100,000 keys at once would use gigabytes, and keep a leader busy until it loses its leadership. So a server
// encodes only a few large responses at a time, and only while there is room for the bytes that it has not yet sent.
// A response first waits for room on its own connection, so a peer that stops reading takes little from the others.

// rowCounter is the response to a read that may have many rows, or large ones.
type rowCounter interface{ Rows() int }

const (
	largeResponseRows = 1000 // measuring or encoding more rows needs a slot
	minSlots          = 2

	uncountedSize    = 4 << 10 // a response of this size takes less memory than its request did
	maxUnsentPerConn = connWindow

	serverWait = 4 * time.Second  // for a slot, or for room on the server
	connWait   = 30 * time.Second // for the earlier responses on a connection
	// maxReservation ends a reservation, so that a very slow peer does not keep the room from the others.
	maxReservation = time.Minute
)

func errBusy(limit string) error {
	return fault.New(fault.Busy, "this server is sending too many large responses (limit: %s): "+
		"try again later, or read less at a time", limit)
}

// A connOutbox limits the unsent responses of one connection. Small ones do not wait behind the others.
type connOutbox struct {
	small, other memory.Limit
	open         context.Context // ends with the connection, whose buffers gRPC does not release
	close        context.CancelFunc
}

func newConnOutbox() *connOutbox {
	c := &connOutbox{small: memory.NewLimit(maxUnsentPerConn), other: memory.NewLimit(maxUnsentPerConn)}
	c.open, c.close = context.WithCancel(context.Background())
	return c
}

// An outbox encodes the responses to a server's reads.
type outbox struct {
	codec  msgpack
	slots  memory.Limit
	unsent memory.Limit

	maxUnsent int // the capacity of unsent
	small     int // smaller responses do not count toward it
}

// newOutbox returns an outbox that takes half of the limit on responses.
func newOutbox(codec msgpack, responses int) *outbox {
	slots := max(minSlots, runtime.GOMAXPROCS(0))
	maxUnsent := responses / 2
	return &outbox{codec, memory.NewLimit(slots), memory.NewLimit(maxUnsent), maxUnsent, memory.SmallFor(responses)}
}

// prepare returns the message for gRPC: the response itself if it is tiny, or else its encoding as a mem.Buffer.
func (o *outbox) prepare(ctx context.Context, response rowCounter) (message any, err error) {
	manyRows := response.Rows() > largeResponseRows
	freeSlot, err := o.takeSlot(ctx, manyRows)
	if err != nil {
		return nil, err
	}
	size := memory.Size(response)
	freeSlot()
	if size <= uncountedSize {
		return response, nil
	}

	release, err := o.reserve(ctx, size)
	if err != nil {
		return nil, err
	}
	freeSlot, err = o.takeSlot(ctx, manyRows || size > memory.Large)
	if err != nil {
		release()
		return nil, err
	}
	defer freeSlot()
	b, err := o.codec.encode(response, min(size, maxResponseSize))
	if err != nil || mem.IsBelowBufferPoolingThreshold(cap(b)) {
		release()
		return mem.SliceBuffer(b), err
	}
	return &reservedBuffer{Buffer: mem.NewBuffer(&b, releaseFunc(release)), request: ctx, release: release}, nil
}

// A reservedBuffer is an encoded response that has room in the outbox until gRPC frees it. If the request is canceled
// or times out just before gRPC queues the buffer, gRPC drops it without freeing it (loopyWriter.preprocessData).
type reservedBuffer struct {
	mem.Buffer
	request context.Context
	release func() // may be called repeatedly
	queued  sync.Once
}

// Free implements mem.Buffer. gRPC first calls it after it has queued the buffer, and before it ends the request.
// So a request that has ended by then was aborted, and its response will not be sent.
func (b *reservedBuffer) Free() {
	b.queued.Do(func() {
		if b.request.Err() != nil {
			b.release()
		}
	})
	b.Buffer.Free()
}

func (o *outbox) takeSlot(ctx context.Context, needed bool) (release func(), err error) {
	if !needed {
		return func() {}, nil
	}
	release, ok := o.slots.Reserve(ctx, 1, inTime(ctx, serverWait))
	if !ok {
		return nil, errBusy("one encoding for each CPU")
	}
	return release, nil
}

// reserve makes room for a response until release is called, or the connection of ctx closes.
func (o *outbox) reserve(ctx context.Context, size int) (release func(), err error) {
	caller, _ := peer.FromContext(ctx)
	conn := caller.AuthInfo.(acceptedConn).owned.outbox
	limit := conn.other
	if size <= memory.Small {
		limit = conn.small
	}
	freeConn, ok := limit.Reserve(ctx, size, inTime(ctx, connWait))
	if !ok {
		return nil, errBusy(fmt.Sprintf("%d MiB unsent to one agent", maxUnsentPerConn>>20))
	}
	freeServer := func() {}
	if size > o.small {
		share := min(size, o.maxUnsent/2) // no single response keeps out all others
		if freeServer, ok = o.unsent.Reserve(ctx, share, inTime(ctx, serverWait)); !ok {
			freeConn()
			return nil, errBusy(sizes.Format(o.maxUnsent) + " unsent")
		}
	}
	free := func() {
		freeServer()
		freeConn()
	}
	held, cancel := context.WithTimeout(conn.open, maxReservation)
	stop := context.AfterFunc(held, free)
	return func() {
		if stop() {
			free()
		}
		cancel()
	}, nil
}

// inTime shortens a wait so that a refusal reaches the caller before its deadline. After a timeout it would retry.
func inTime(ctx context.Context, wait time.Duration) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(wait, time.Until(deadline)/5*4)
	}
	return wait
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
