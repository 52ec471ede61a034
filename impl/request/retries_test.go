package request_test

import (
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/api"
	"tribune/impl/request"
)

func TestRetriesEnd(t *testing.T) {
	const (
		wait    = 5 * time.Minute
		overdue = wait + 30*time.Second
	)
	for _, c := range []struct {
		name     string
		index    uint64
		took     time.Duration
		extended bool
		want     time.Duration
	}{
		{"servers that stop now and then", 1, 2 * time.Second, false, overdue + request.HoldTimeout},
		{"connections that break at once", 1, time.Millisecond, false, request.HoldTimeout},
		{"an agent that is confirmed again and again", 1, time.Millisecond, true, overdue + 10*time.Second},
		{"a read that does not block", 0, 2 * time.Second, false, request.HoldTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			call := &request.Call{Query: &api.QueryOptions{MinQueryIndex: c.index, MaxQueryTime: wait}}
			var retries request.Retries
			start := time.Now()
			for time.Since(start) < time.Hour {
				call.Attempt(api.QueryTimes{})
				time.Sleep(c.took)
				retries.Failed(call, c.took)
				if c.extended {
					retries.Extend(call, time.Now().Add(10*time.Second))
				}
				pause, ok := retries.Pause()
				if !ok {
					break
				}
				time.Sleep(pause)
			}
			if got, slack := time.Since(start), time.Second+2*c.took; (got - c.want).Abs() > slack {
				t.Errorf("%s: the attempts lasted for %v, want about %v", c.name, got, c.want)
			}
		})
	}
}
