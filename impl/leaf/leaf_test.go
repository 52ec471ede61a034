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
	"tribune/impl/leaf"
	"tribune/impl/pki"
)

// authority signs with its last root.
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

func (a *authority) fail(down bool) {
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

func TestCertificateIsRenewedInTimeAndWithItsRoot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var a authority
		a.rotate(t)
		certs := leaf.New(&a, api.QueryTimes{Max: 1000 * time.Hour})
		get := func(after uint64) api.CALeaf {
			t.Helper()
			l, err := certs.Leaf(t.Context(), "web", api.QueryOptions{MinQueryIndex: after, MaxQueryTime: 1000 * time.Hour})
			if err != nil {
				t.Fatal(err)
			}
			return l
		}
		first := get(0)
		if again := get(0); again != first || a.signed != 1 {
			t.Errorf("signed %d times for two questions", a.signed)
		}
		started := time.Now()
		second := get(first.ModifyIndex)
		if age := time.Since(started); age < api.CALeafTTL*59/100 || age > api.CALeafTTL*9/10 ||
			second.ModifyIndex <= first.ModifyIndex {
			t.Errorf("renewed after %v, from index %d to %d", age, first.ModifyIndex, second.ModifyIndex)
		}
		go func() {
			time.Sleep(time.Hour)
			a.rotate(t)
		}()
		started = time.Now()
		if third := get(second.ModifyIndex); time.Since(started) != time.Hour || third.SerialNumber == second.SerialNumber {
			t.Errorf("%v after another root it is %s still", time.Since(started)-time.Hour, third.SerialNumber)
		}
	})
}

func TestCertificateIsThereWhileNoServerAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var a authority
		a.rotate(t)
		certs := leaf.New(&a, api.QueryTimes{})
		held, err := certs.Leaf(t.Context(), "web", api.QueryOptions{})
		if err != nil {
			t.Fatal(err)
		}
		a.fail(true)
		if _, err := certs.Leaf(t.Context(), "db", api.QueryOptions{}); !errors.Is(err, errDown) {
			t.Errorf("a service that had none: %v", err)
		}
		time.Sleep(api.CALeafTTL * 95 / 100) // it is due
		if l, err := certs.Leaf(t.Context(), "web", api.QueryOptions{MinQueryIndex: held.ModifyIndex,
			MaxQueryTime: time.Minute}); l != held || err != nil {
			t.Errorf("Leaf(web) = %+v, %v; want the cached certificate", l, err)
		}
		time.Sleep(api.CALeafTTL)
		if _, err := certs.Leaf(t.Context(), "web", api.QueryOptions{}); !errors.Is(err, errDown) {
			t.Errorf("after its end: %v", err)
		}
		a.fail(false)
		if l, err := certs.Leaf(t.Context(), "web", api.QueryOptions{}); err != nil || !l.ValidBefore.After(time.Now()) {
			t.Errorf("Leaf(web) = %+v, %v; want an unexpired certificate", l, err)
		}
	})
}
