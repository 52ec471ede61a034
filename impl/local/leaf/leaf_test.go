package leaf_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/api"
	"tribune/impl/local/leaf"
	"tribune/impl/pki"
)

// authority is a fake leaf.Authority that signs with its newest root.
type authority struct {
	mu      sync.Mutex
	roots   []pki.Pair
	changed chan struct{}
	down    bool
	signed  int
}

func (a *authority) rotate(t *testing.T) {
	t.Helper()
	root, err := pki.NewRoot("c", time.Now(), api.CARootTTL)
	if err != nil {
		t.Fatal(err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.changed != nil {
		close(a.changed)
	}
	a.roots = append(a.roots, root)
	a.changed = make(chan struct{})
}

func (a *authority) setDown(down bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.down = down
}

var errDown = errors.New("no server responds")

func (a *authority) CARoots(ctx context.Context, o api.QueryOptions) (api.CARootsResponse, error) {
	a.mu.Lock()
	changed, index, down := a.changed, uint64(len(a.roots)), a.down
	a.mu.Unlock()
	if down {
		return api.CARootsResponse{}, errDown
	}
	if o.MinQueryIndex == index {
		select {
		case <-changed:
		case <-time.After(o.MaxQueryTime):
		case <-ctx.Done():
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	index = uint64(len(a.roots))
	return api.CARootsResponse{CARoots: api.CARoots{ActiveRootID: fmt.Sprint(index)},
		QueryMeta: api.QueryMeta{Index: index}}, nil
}

func (a *authority) CASign(_ context.Context, r api.CASignRequest) (api.CASignResponse, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.down {
		return api.CASignResponse{}, errDown
	}
	a.signed++
	cert, err := pki.Sign(a.roots[len(a.roots)-1], r.CSR, pki.ServiceURI("c", "dc1", r.Service), time.Now(), api.CALeafTTL)
	return api.CASignResponse{Cert: cert, RootID: fmt.Sprint(len(a.roots)), Index: 5}, err
}

func TestRenewalWhenDueAndAfterRootRotation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var a authority
		a.rotate(t)
		certs := leaf.New(&a, api.QueryTimes{Max: 1000 * time.Hour})
		get := func(index uint64) api.CALeaf {
			t.Helper()
			l, err := certs.Leaf(t.Context(), "web", api.QueryOptions{MinQueryIndex: index, MaxQueryTime: 1000 * time.Hour})
			if err != nil {
				t.Fatal(err)
			}
			return l
		}
		first := get(0)
		if repeated := get(0); repeated != first || a.signed != 1 {
			t.Errorf("two calls of Leaf: same certificate = %t, %d signed; want true, 1", repeated == first, a.signed)
		}
		started := time.Now()
		second := get(first.ModifyIndex)
		// The certificate is backdated, so its renewal can be due slightly before 60 % of the TTL.
		if age := time.Since(started); age < api.CALeafTTL*59/100 || age > api.CALeafTTL*9/10 ||
			second.ModifyIndex <= first.ModifyIndex {
			t.Errorf("blocking Leaf(web) took %v, index %d to %d; want 59 to 90 %% of the TTL and a higher index",
				age, first.ModifyIndex, second.ModifyIndex)
		}
		go func() {
			time.Sleep(time.Hour)
			a.rotate(t)
		}()
		started = time.Now()
		if third := get(second.ModifyIndex); time.Since(started) != time.Hour || third.SerialNumber == second.SerialNumber {
			t.Errorf("Leaf returned serial %s, %v after the root rotation; want a new certificate at once",
				third.SerialNumber, time.Since(started)-time.Hour)
		}
	})
}

func TestCachedCertificateIsServedDuringOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var a authority
		a.rotate(t)
		certs := leaf.New(&a, api.QueryTimes{})
		cached, err := certs.Leaf(t.Context(), "web", api.QueryOptions{})
		if err != nil {
			t.Fatal(err)
		}
		a.setDown(true)
		if _, err := certs.Leaf(t.Context(), "db", api.QueryOptions{}); !errors.Is(err, errDown) {
			t.Errorf("Leaf(db) without a cached certificate = %v, want %v", err, errDown)
		}
		time.Sleep(api.CALeafTTL * 95 / 100) // renewal is due
		if l, err := certs.Leaf(t.Context(), "web", api.QueryOptions{MinQueryIndex: cached.ModifyIndex,
			MaxQueryTime: time.Minute}); l != cached || err != nil {
			t.Errorf("Leaf(web) = %+v, %v; want the cached certificate", l, err)
		}
		time.Sleep(api.CALeafTTL)
		if _, err := certs.Leaf(t.Context(), "web", api.QueryOptions{}); !errors.Is(err, errDown) {
			t.Errorf("Leaf(web) after its expiry = %v, want %v", err, errDown)
		}
		a.setDown(false)
		if l, err := certs.Leaf(t.Context(), "web", api.QueryOptions{}); err != nil || !l.ValidBefore.After(time.Now()) {
			t.Errorf("Leaf(web) = %+v, %v; want an unexpired certificate", l, err)
		}
	})
}

// federation is a leaf.Authority that forwards to the datacenter of each request.
type federation map[string]*authority

func (f federation) CARoots(ctx context.Context, o api.QueryOptions) (api.CARootsResponse, error) {
	return f[o.Datacenter].CARoots(ctx, o)
}

func (f federation) CASign(ctx context.Context, r api.CASignRequest) (api.CASignResponse, error) {
	return f[r.Datacenter].CASign(ctx, r)
}

func TestDatacentersAreCachedSeparately(t *testing.T) {
	var local, remote authority
	local.rotate(t)
	remote.rotate(t)
	remote.rotate(t) // the root IDs differ
	certs := leaf.New(federation{"": &local, "dc2": &remote}, api.QueryTimes{})
	for _, c := range []struct {
		datacenter, token string
		local, remote     int // certificates signed so far
	}{
		{"", "a", 1, 0},
		{"dc2", "a", 1, 1},
		{"", "b", 1, 1},
		{"dc2", "a", 1, 1},
		{"dc2", "b", 1, 2},
	} {
		_, err := certs.Leaf(t.Context(), "web", api.QueryOptions{Datacenter: c.datacenter, Token: c.token})
		if err != nil || local.signed != c.local || remote.signed != c.remote {
			t.Errorf("Leaf(web) in %q with token %s = %v, with %d signed locally and %d in dc2; want nil, %d and %d",
				c.datacenter, c.token, err, local.signed, remote.signed, c.local, c.remote)
		}
	}
}
