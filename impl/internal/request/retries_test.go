package request_test

import (
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/api"
	"tribune/impl/fault"
	"tribune/impl/internal/request"
)

func TestRetriesEndUnlessQueryWasServed(t *testing.T) {
	silent := fault.New(fault.Unknown, "no response")
	hangup := fault.Interrupted(silent)
	for _, c := range []struct {
		name    string
		index   uint64
		err     error
		took    time.Duration
		endless bool
	}{
		{"servers that stop", 1, hangup, 2 * time.Second, true},
		{"servers that lose power now and then", 1, silent, time.Minute, true},
		{"connections that break at once", 1, hangup, time.Millisecond, false},
		{"connections that carry nothing", 1, silent, 15 * time.Second, false},
		{"a read that does not block", 0, hangup, 2 * time.Second, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			call := &request.Call{Query: &api.QueryOptions{MinQueryIndex: c.index}}
			var retries request.Retries
			start := time.Now()
			for time.Since(start) < time.Hour {
				time.Sleep(c.took)
				retries.Failed(call, c.err, c.took)
				pause, ok := retries.Pause()
				if !ok {
					break
				}
				time.Sleep(pause)
			}
			want := request.HoldTimeout
			if c.endless {
				want = time.Hour
			}
			if got := time.Since(start); got < want-time.Second || got > want+2*c.took {
				t.Errorf("%s: the attempts lasted for %v, want about %v", c.name, got, want)
			}
		})
	}
}
