package api_test

import (
	"testing"
	"time"

	"tribune/impl/api"
)

func TestWait(t *testing.T) {
	custom := api.QueryTimes{Default: time.Second, Max: time.Minute}
	for _, c := range []struct {
		times           api.QueryTimes
		requested, want time.Duration
	}{
		{api.QueryTimes{}, 0, 5 * time.Minute},
		{api.QueryTimes{}, time.Second, time.Second},
		{api.QueryTimes{}, time.Hour, 10 * time.Minute},
		{custom, 0, time.Second},
		{custom, 2 * time.Second, 2 * time.Second},
		{custom, time.Hour, time.Minute},
		{api.QueryTimes{Max: time.Minute}, 0, time.Minute},
	} {
		if got := c.times.Wait(c.requested); got != c.want {
			t.Errorf("%+v.Wait(%v) = %v, want %v", c.times, c.requested, got, c.want)
		}
	}
}

func TestTxnOpReads(t *testing.T) {
	get := &api.TxnNodeOp{Verb: api.TxnGet}
	destroy := &api.TxnSessionOp{Verb: api.TxnDelete}
	for name, c := range map[string]struct {
		op   api.TxnOp
		want bool
	}{
		"node get":                    {api.TxnOp{Node: get}, true},
		"session delete":              {api.TxnOp{Session: destroy}, false},
		"session delete and node get": {api.TxnOp{Session: destroy, Node: get}, false},
		"KV get and session delete":   {api.TxnOp{KV: &api.TxnKVOp{Verb: api.TxnGet}, Session: destroy}, true},
	} {
		if got := c.op.Reads(); got != c.want {
			t.Errorf("Reads() of %s = %t, want %t", name, got, c.want)
		}
	}
}
