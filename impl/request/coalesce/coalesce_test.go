package coalesce_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/memory"
	"tribune/impl/request"
	"tribune/impl/request/coalesce"
)

const (
	wait  = time.Minute
	delay = 10 * time.Millisecond // of a response on its way
)

// upstream is a server with one index, behind a group.
type upstream struct {
	group *coalesce.Group
	old   bool // it does not report QueryMeta.Held
	size  int  // what a response is charged

	mu       sync.Mutex
	index    uint64
	err      error
	changed  chan struct{}
	requests int
}

func withUpstream(t *testing.T, f func(*testing.T, *upstream)) {
	synctest.Test(t, func(t *testing.T) {
		f(t, &upstream{group: coalesce.NewGroup("dc1", api.QueryTimes{}), index: 1, changed: make(chan struct{})})
	})
}

// set wakes all queries, even if the index stays the same.
func (u *upstream) set(index uint64, err error) {
	u.mu.Lock()
	u.index, u.err = index, err
	close(u.changed)
	u.changed = make(chan struct{})
	u.mu.Unlock()
	synctest.Wait()
}

func (u *upstream) execute(ctx context.Context, o api.QueryOptions, resp *api.List[api.Node]) error {
	arrived := time.Now()
	defer time.Sleep(delay)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.requests++
	if changed := u.changed; u.index <= o.MinQueryIndex {
		u.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		case <-time.After(o.MaxQueryTime):
		}
		u.mu.Lock()
	}
	resp.Items, resp.Index = []api.Node{{Node: "n"}}, u.index
	if !u.old {
		resp.Held = time.Since(arrived)
	}
	if u.err != nil {
		return u.err
	}
	return memory.Charge(ctx, make([]byte, u.size))
}

type result struct {
	api.List[api.Node]
	err  error
	took time.Duration
}

// query starts a query for an index above 1, and lets a millisecond pass.
func (u *upstream) query(ctx context.Context, changes ...func(*api.CatalogRequest)) <-chan result {
	req := api.CatalogRequest{QueryOptions: api.QueryOptions{MinQueryIndex: 1, MaxQueryTime: wait}}
	for _, change := range changes {
		change(&req)
	}
	done := make(chan result, 1)
	go func() {
		var r result
		started := time.Now()
		r.err = u.group.Do(ctx, request.Nodes().NewCall(&req, &r.List), func() error { return u.execute(ctx, req.QueryOptions, &r.List) })
		r.took = time.Since(started)
		done <- r
	}()
	time.Sleep(time.Millisecond)
	return done
}

func TestOnlyEqualQueriesShare(t *testing.T) {
	type req = api.CatalogRequest
	same := func(*req) {}
	for _, c := range []struct {
		name         string
		both, second func(*req)
		requests     int
	}{
		{"equal", same, same, 1},
		{"stale", func(r *req) { r.AllowStale = true }, same, 1},
		{"client's address", same, func(r *req) { r.Source.IP = "10.0.0.1" }, 1},
		{"near that address", func(r *req) { r.Source.Node = api.NearIP }, func(r *req) { r.Source.IP = "10.0.0.1" }, 2},
		{"token", same, func(r *req) { r.Token = "other" }, 2},
		{"invalid UTF-8", func(r *req) { r.Service = "\xfe" }, func(r *req) { r.Service = "\xff" }, 2},
		{"mode", same, func(r *req) { r.AllowStale = true }, 2},
		{"index", same, func(r *req) { r.MinQueryIndex = 2 }, 2},
		{"wait", same, func(r *req) { r.MaxQueryTime /= 2 }, 2},
		{"filter", same, func(r *req) { r.Filter = "Node == n" }, 2},
		{"consistent", func(r *req) { r.RequireConsistent = true }, same, 2},
		{"other datacenter", func(r *req) { r.Datacenter = "dc2" }, same, 2},
	} {
		withUpstream(t, func(t *testing.T, u *upstream) {
			first, second := u.query(t.Context(), c.both), u.query(t.Context(), c.both, c.second)
			time.Sleep(time.Second)
			u.set(3, nil)
			a, b := <-first, <-second
			if a.Index != 3 || b.Index != 3 || u.requests != c.requests {
				t.Fatalf("%s: indexes %d and %d from %d requests, want 3 from %d", c.name, a.Index, b.Index, u.requests, c.requests)
			}
			if &a.Items[0] == &b.Items[0] || b.Held > b.took-delay {
				t.Errorf("%s: second result = %+v, want its own slice, and no more than its own time as Held", c.name, b)
			}
		})
	}
}

func TestQueryGetsNothingOlderThanItself(t *testing.T) {
	for _, outdated := range []error{nil, fault.New(fault.Denied, "ACL not found")} {
		for _, old := range []bool{false, true} {
			withUpstream(t, func(t *testing.T, u *upstream) {
				u.old = old
				first := u.query(t.Context())
				u.set(2, outdated)
				time.Sleep(delay / 2)
				u.set(3, nil)
				late := u.query(t.Context())
				if a, b := <-first, <-late; a.Index != 2 || b.Index != 3 || b.err != nil {
					t.Errorf("old server: %t: results = %+v and %+v, want indexes 2 and 3", old, a, b)
				}
			})
		}
	}
}

func TestWakeUpWithoutNewIndexReachesAll(t *testing.T) {
	withUpstream(t, func(t *testing.T, u *upstream) {
		u.old = true
		queries := []<-chan result{u.query(t.Context()), u.query(t.Context()), u.query(t.Context())}
		u.set(1, nil)
		for i, q := range queries {
			if r := <-q; r.err != nil || r.took > time.Second {
				t.Errorf("query %d = %+v, want a result at once", i, r)
			}
		}
		if u.requests != 2 {
			t.Errorf("%d requests, want 2: the first, and one for those that joined it", u.requests)
		}
	})
}

func TestQueryKeepsItsOwnWait(t *testing.T) {
	for _, cancelFirst := range []bool{false, true} {
		withUpstream(t, func(t *testing.T, u *upstream) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			u.query(ctx)
			time.Sleep(time.Second / 2)
			second := u.query(t.Context())
			if cancelFirst {
				cancel()
			}
			if r := <-second; r.err != nil || r.took != wait+delay {
				t.Errorf("first query canceled: %t: second = %+v, want a result after %v", cancelFirst, r, wait+delay)
			}
		})
	}
}

func TestCanceledQueryLeaves(t *testing.T) {
	withUpstream(t, func(t *testing.T, u *upstream) {
		first := u.query(t.Context())
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		second := u.query(ctx)
		if a, b := <-first, <-second; a.took != wait+delay || b.took != time.Second+delay || u.group.Waiting() != 0 {
			t.Errorf("queries took %v and %v, and %d still wait; want a minute, a second, and 0", a.took, b.took, u.group.Waiting())
		}
	})
}

func TestOutageIsShared(t *testing.T) {
	withUpstream(t, func(t *testing.T, u *upstream) {
		u.query(t.Context())
		second := u.query(t.Context())
		u.set(1, fault.New(fault.NoLeader, fault.TextNoLeader))
		if r := <-second; fault.Of(r.err) != fault.NoLeader || u.requests != 1 {
			t.Errorf("second query = %v after %d requests, want fault.NoLeader after 1", r.err, u.requests)
		}
	})
}

func TestSharedResponseIsCharged(t *testing.T) {
	withUpstream(t, func(t *testing.T, u *upstream) {
		u.size = 2 * memory.Large
		var budget memory.Budget
		first, _ := budget.Open(t.Context())
		second, _ := budget.Open(t.Context())
		u.query(first)
		<-u.query(second)
		if got := memory.Charged(second); got == nil || got != memory.Charged(first) || u.requests != 1 {
			t.Errorf("Charged() = %v after %d requests, want the result of the first query after 1", got, u.requests)
		}
	})
}
