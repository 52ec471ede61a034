package wan_test

import (
	"context"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/api"
	"tribune/impl/server/wan"
)

func TestFailoverOrder(t *testing.T) {
	others := []wan.Datacenter{{Name: "dead"}, {Name: "near", Reachable: true}, {Name: "far", Reachable: true}}
	for _, c := range []struct {
		failover api.QueryFailover
		want     []string
	}{
		{api.QueryFailover{}, nil},
		{api.QueryFailover{NearestN: 1}, []string{"near"}},
		{api.QueryFailover{NearestN: 9}, []string{"near", "far", "dead"}},
		{api.QueryFailover{NearestN: 1, Datacenters: []string{"dead", "unknown", "near", "dead"}}, []string{"near", "dead"}},
		{api.QueryFailover{Targets: []api.QueryFailoverTarget{{Peer: "p"}, {Datacenter: "far"}}}, []string{"far"}},
	} {
		if got := wan.FailoverOrder(c.failover, others); !slices.Equal(got, c.want) {
			t.Errorf("FailoverOrder(%+v) = %q, want %q", c.failover, got, c.want)
		}
	}
}

func TestFailover(t *testing.T) {
	const ms = time.Millisecond
	type datacenter struct {
		delay     time.Duration
		instances int
	}
	healthy, empty := datacenter{100 * ms, 1}, datacenter{100 * ms, 0}
	slow, unresponsive := datacenter{time.Second, 1}, datacenter{time.Hour, 1}
	type outcome struct {
		index, queried int
		elapsed        time.Duration
	}
	for _, c := range []struct {
		name        string
		datacenters []datacenter
		want        outcome
	}{
		{"no datacenters", nil, outcome{-1, 0, 0}},
		{"first is healthy", []datacenter{healthy, healthy}, outcome{0, 1, 100 * ms}},
		{"first is empty", []datacenter{empty, healthy, healthy}, outcome{1, 2, 200 * ms}},
		{"first is slow", []datacenter{slow, healthy}, outcome{0, 2, time.Second}},
		{"several are unresponsive", []datacenter{unresponsive, unresponsive, healthy, healthy},
			outcome{2, 4, 1500 * ms}},
		{"all are empty", []datacenter{empty, empty}, outcome{-1, 2, 200 * ms}},
		{"all are unresponsive", []datacenter{unresponsive, unresponsive}, outcome{-1, 2, 3 * time.Second}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var order []string
			for i := range c.datacenters {
				order = append(order, strconv.Itoa(i))
			}
			var queried atomic.Int32
			start := time.Now()
			index, _ := wan.Failover(t.Context(), order, func(ctx context.Context, name string) []api.CheckServiceNode {
				queried.Add(1)
				dc := c.datacenters[slices.Index(order, name)]
				select {
				case <-ctx.Done():
					return nil
				case <-time.After(dc.delay):
					return make([]api.CheckServiceNode, dc.instances)
				}
			})
			if got := (outcome{index, int(queried.Load()), time.Since(start)}); got != c.want {
				t.Errorf("%s: Failover() = %+v, want %+v", c.name, got, c.want)
			}
		})
	}
}
