package workload

import (
	"bytes"
	"time"

	"tribune/scenarios/model/apimodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/base"
)

const (
	// largeBody is the size above which a request may take room in a buffer. The first KiB never counts, but a request
	// can grow when an agent forwards it.
	largeBody = 512
	// transitTime bounds, on a LAN, the time from an agent's release of a buffer until the client has the response.
	transitTime = 10 * time.Millisecond
)

// hadRival reports whether another request may have filled the buffer for which an agent refused o. A request that is alone is
// never refused, whatever its size, unless the agent has leaked room. all includes the exchange of o.
func hadRival(o apimodel.Op, sizes spec.AgentSizes, all []*base.Exchange) bool {
	size := sizes.Responses
	// A response takes room only on its way to the client, so a blocking query that keeps waiting is no rival.
	usedBuffer := func(e *base.Exchange) bool { return e.Return >= o.Call && e.Return <= o.Return+transitTime }
	if bytes.Contains(o.Body, []byte("request_buffer_size")) {
		size = sizes.Requests
		usedBuffer = func(e *base.Exchange) bool {
			isLarge := e.BodySize > largeBody || e.BodySize < 0
			return isLarge && e.Call <= o.Return && e.Return >= o.Call
		}
	}
	users := 0
	for _, e := range all {
		if usedBuffer(e) {
			users++
		}
	}
	isSmall := size != 0 // the default sizes have room for all clients of a run
	return isSmall && users > 1
}
