package request_test

import (
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/request"
)

func TestRetryable(t *testing.T) {
	for _, c := range []struct {
		spec request.Spec
		kind fault.Kind
		want bool
	}{
		{request.Spec{Name: "write", Kind: request.Write}, fault.Unavailable, true},
		{request.Spec{Name: "write", Kind: request.Write}, fault.Unknown, false},
		{request.Spec{Name: "renewal", Kind: request.IdempotentWrite}, fault.Unknown, true},
		{request.Spec{Name: "read", Kind: request.Read}, fault.Unknown, true},
		{request.Spec{Name: "read", Kind: request.Read}, fault.Denied, false},
	} {
		if got := c.spec.Retryable(fault.New(c.kind, "failed")); got != c.want {
			t.Errorf("%s: Retryable(error of kind %q) = %t, want %t", c.spec.Name, c.kind, got, c.want)
		}
	}
}

func TestRetryWaitsForRemainingTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		req := api.KVRequest{QueryOptions: api.QueryOptions{MinQueryIndex: 1, MaxQueryTime: time.Minute}}
		c := request.KVGet().NewCall(&req, &api.KVResponse{})
		c.Attempt(api.QueryTimes{})
		time.Sleep(44 * time.Second)
		if got := c.Attempt(api.QueryTimes{}); got != 17*time.Second || req.MaxQueryTime != 16*time.Second {
			t.Errorf("Attempt() 44s into a 1m wait = %v with MaxQueryTime %v, want 17s and 16s", got, req.MaxQueryTime)
		}
	})
}
