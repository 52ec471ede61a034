package client

import (
	"context"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/internal/request"
	"tribune/impl/metrics"
	"tribune/impl/rpc"
)

// TestCancelledRequestIsNoFailureOfServer sends requests to servers that do not run.
func TestCancelledRequestIsNoFailureOfServer(t *testing.T) {
	registry := metrics.New()
	k := &Client{rpc: rpc.NewClient(), requests: registry.Counter("asked", "", nil),
		failed: registry.Counter("failed", "", nil)}
	k.servers.set([]string{"127.0.0.1:1", "127.0.0.1:2"})
	gone, leave := context.WithCancel(t.Context())
	leave()
	late, cancel := context.WithDeadline(t.Context(), time.Now())
	defer cancel()
	for _, c := range []struct {
		description string
		ctx         context.Context
		other       bool
	}{{"cancelled request", gone, false}, {"no response in time", late, true}, {"no server", t.Context(), true}} {
		before := k.servers.pick()
		err := k.send(c.ctx, request.Register().NewCall(&api.RegisterRequest{}, &api.WriteResponse{}))
		if after := k.servers.pick(); err == nil || (after != before) != c.other {
			t.Errorf("%s: %v; first %s is asked and then %s", c.description, err, before, after)
		}
	}
	if err := k.rpc.Close(); err != nil {
		t.Error(err)
	}
}
