package client

import (
	"context"
	"sync"

	"tribune/impl/api"
	"tribune/impl/fault"
)

// responseBudget limits the memory of large KV responses that API clients have not finished reading.
type responseBudget struct {
	mu    sync.Mutex
	bytes int
}

const (
	maxBufferedBytes = 512 << 20
	minLargeEntries  = 1000
	entryOverhead    = 200 // approximate size of an entry without its key and value
)

// textBufferFull is the error message for a refused response.
const textBufferFull = "this agent is buffering too many large responses for slow clients: " +
	"try again later, or read less at a time"

// reserve charges the size of a response with at least minLargeEntries entries to the budget until ctx ends.
// It returns an error of kind fault.Busy if other responses are charged and the total would exceed maxBufferedBytes.
func (b *responseBudget) reserve(ctx context.Context, entries []*api.DirEntry) error {
	if len(entries) < minLargeEntries {
		return nil
	}
	size := 0
	for _, e := range entries {
		size += entryOverhead + len(e.Key) + len(e.Value)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.bytes > 0 && b.bytes+size > maxBufferedBytes {
		return fault.New(fault.Busy, textBufferFull)
	}
	b.bytes += size
	context.AfterFunc(ctx, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.bytes -= size
	})
	return nil
}
