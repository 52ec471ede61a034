package wan

import (
	"context"
	"slices"
	"sync"
	"time"

	"tribune/impl/api"
)

// FailoverOrder returns the datacenters that a prepared query tries, given the other datacenters sorted
// by distance: first the NearestN, then the known ones that f names, without duplicates. When choosing the
// NearestN, it prefers reachable datacenters to nearer unreachable ones.
func FailoverOrder(f api.QueryFailover, others []Datacenter) []string {
	var known, unreachable []string
	for _, dc := range others {
		if dc.Reachable {
			known = append(known, dc.Name)
		} else {
			unreachable = append(unreachable, dc.Name)
		}
	}
	known = append(known, unreachable...)
	order := slices.Clone(known[:min(max(f.NearestN, 0), len(known))])
	named := slices.Clone(f.Datacenters)
	for _, t := range f.Targets {
		if t.Peer == "" {
			named = append(named, t.Datacenter)
		}
	}
	for _, name := range named {
		if slices.Contains(known, name) && !slices.Contains(order, name) {
			order = append(order, name)
		}
	}
	return order
}

// Deadlines of a failover, measured from its start. DNS resolvers commonly give up after 2 to 5 seconds.
const (
	hedgeAfter      = 500 * time.Millisecond  // all remaining datacenters are queried
	skipAfter       = 1500 * time.Millisecond // an unresponsive datacenter no longer delays results from later ones
	failoverTimeout = 3 * time.Second
)

// Failover finds the first datacenter in order that returns at least one instance in time. It returns its index
// and the instances, or -1 if there is none. Until hedgeAfter it queries one datacenter at a time.
// The function query must return when its context ends.
func Failover(ctx context.Context, order []string,
	query func(ctx context.Context, datacenter string) []api.CheckServiceNode) (int, []api.CheckServiceNode) {
	ctx, cancel := context.WithTimeout(ctx, failoverTimeout)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()

	found := make([][]api.CheckServiceNode, len(order))
	responded := make([]bool, len(order))
	done := make(chan int, len(order))
	queried := 0
	queryUpTo := func(n int) {
		for ; queried < min(n, len(order)); queried++ {
			i := queried
			wg.Go(func() {
				found[i] = query(ctx, order[i])
				done <- i
			})
		}
	}
	hedge, skip := time.After(hedgeAfter), time.After(skipAfter)
	skipUnresponsive := false
	for slices.Contains(responded, false) {
		queryUpTo(slices.Index(responded, false) + 1)
		select {
		case i := <-done:
			responded[i] = true
		case <-hedge:
			queryUpTo(len(order))
		case <-skip:
			skipUnresponsive = true
		}
		for i := range order {
			if !responded[i] && !skipUnresponsive {
				break
			}
			if responded[i] && len(found[i]) > 0 {
				return i, found[i]
			}
		}
	}
	return -1, nil
}
