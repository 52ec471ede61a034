package harness

import (
	"context"
	"testing"
	"time"

	"tribune/sim"
)

func TestTimesFollowTheTimeoutOfAWorkload(t *testing.T) {
	connect := func(context.Context, *Client) (string, error) { return "", nil }
	lock := func(lease time.Duration) Workload {
		acquire := func(context.Context, string, string) (Grant, error) { return Grant{}, nil }
		return Lock[string]{Connect: connect, Acquire: acquire, Lease: lease}
	}
	queue := func(visibility time.Duration) Workload {
		enqueue := func(context.Context, string, string, string) error { return nil }
		receive := func(context.Context, string, string) (string, func(context.Context) error, error) {
			return "", nil, nil
		}
		return Queue[string]{Connect: connect, Enqueue: enqueue, Receive: receive, Visibility: visibility}
	}
	const s = time.Second
	for name, c := range map[string]struct {
		system           System
		duration, settle time.Duration
	}{
		"no lease":        {System{Workload: lock(0)}, 30 * s, 10 * s},
		"short lease":     {System{Workload: lock(2 * s)}, 30 * s, 10 * s},
		"long lease":      {System{Workload: lock(15 * s)}, 150 * s, 10 * s},
		"very long lease": {System{Workload: lock(time.Hour)}, 10 * time.Minute, 10 * s},
		"no visibility":   {System{Workload: queue(0)}, 30 * s, 10 * s},
		"visibility":      {System{Workload: queue(30 * s)}, 300 * s, 60 * s},
		"times are set":   {System{Workload: queue(30 * s), Duration: 5 * s, Settle: 40 * s}, 5 * s, 40 * s},
	} {
		c.system.Nodes = []string{"a"}
		c.system.Main = func(string) sim.Main { return sim.Main{} }
		got, err := Systems{name: c.system}.get(name)
		if err != nil || got.Duration != c.duration || got.Settle != c.settle {
			t.Errorf("get(%q): Duration = %v, Settle = %v, error %v; want %v and %v", name, got.Duration, got.Settle, err, c.duration, c.settle)
		}
	}
}
