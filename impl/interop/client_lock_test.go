//go:build interop

package interop

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
)

// testSessions covers a session with a locked key.
func testSessions(t *testing.T, c cluster) {
	sessions := c.client.Session()
	kv := c.client.KV()
	id, _, err := sessions.Create(&api.SessionEntry{Name: "mine", TTL: "10s", LockDelay: time.Millisecond,
		Behavior: api.SessionBehaviorDelete}, nil)
	must(t, err)
	if s, _, err := sessions.Info(id, nil); err != nil || s.Name != "mine" || s.Node != "c1" || s.TTL != "10s" {
		t.Errorf("Info() = %+v, %v; want the created session", s, err)
	}
	if all, _, err := sessions.Node("c1", nil); err != nil || len(all) != 1 || all[0].ID != id {
		t.Errorf("Node(c1) = %+v, %v; want the session", all, err)
	}
	if all, _, err := sessions.List(nil); err != nil || len(all) != 1 {
		t.Errorf("List() = %+v, %v; want one session", all, err)
	}
	if s, _, err := sessions.Renew(id, nil); err != nil || s.ID != id {
		t.Errorf("Renew() = %+v, %v; want the session", s, err)
	}
	pair := &api.KVPair{Key: "held", Session: id}
	if got, _, err := kv.Acquire(pair, nil); !got || err != nil {
		t.Errorf("Acquire() = %t, %v; want true", got, err)
	}
	other, _, err := c.server.Session().CreateNoChecks(nil, nil)
	must(t, err)
	if got, _, err := kv.Acquire(&api.KVPair{Key: "held", Session: other}, nil); got || err != nil {
		t.Errorf("Acquire() of another session's lock = %t, %v; want false", got, err)
	}
	if got, _, err := kv.Release(pair, nil); !got || err != nil {
		t.Errorf("Release() = %t, %v; want true", got, err)
	}
	if got, _, err := kv.Acquire(pair, nil); !got || err != nil {
		t.Errorf("Acquire() after Release() = %t, %v; want true", got, err)
	}
	_, err = sessions.Destroy(id, nil)
	must(t, err)
	if p, _, err := kv.Get("held", nil); p != nil || err != nil {
		t.Errorf("Get() after destroying a session with the behaviour delete = %+v, %v; want no key", p, err)
	}
	if _, _, err := sessions.Renew(id, nil); err != nil { // the client maps 404 to a nil session
		t.Errorf("Renew() of a destroyed session: error = %v, want nil", err)
	}
	_, err = sessions.Destroy(other, nil)
	must(t, err)
}

// receive returns the next value from c, and fails the test after stepTimeout.
func receive[T any](t *testing.T, what string, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(stepTimeout):
		t.Fatalf("%s: timed out after %v", what, stepTimeout)
		panic("not reached")
	}
}

// testLock covers two clients that compete for a lock.
func testLock(t *testing.T, c cluster) {
	options := &api.LockOptions{Key: "locks/one", SessionTTL: "10s", LockDelay: time.Millisecond, Value: []byte("first")}
	first, err := c.server.LockOpts(options)
	must(t, err)
	second, err := c.client.LockOpts(&api.LockOptions{Key: "locks/one", LockDelay: time.Millisecond})
	must(t, err)
	lost, err := first.Lock(nil)
	must(t, err)
	if p, _, err := c.client.KV().Get("locks/one", nil); err != nil || p.Session == "" ||
		p.Flags != api.LockFlagValue || string(p.Value) != "first" {
		t.Errorf("Get(locks/one) = %+v, %v; want a session, the lock flag and the value first", p, err)
	}
	type result struct {
		lost <-chan struct{}
		err  error
	}
	got := make(chan result, 1)
	go func() {
		lost, err := second.Lock(nil)
		got <- result{lost, err}
	}()
	eventually(t, "the second client has a session", func() error {
		all, _, err := c.client.Session().List(nil)
		if err == nil && len(all) != 2 {
			err = fmt.Errorf("got %d sessions, want 2", len(all))
		}
		return err
	})
	if len(got) != 0 {
		t.Error("the second Lock() returned while the first client held the lock, want it to block")
	}
	p, _, err := c.client.KV().Get("locks/one", nil)
	must(t, err)
	_, err = c.client.Session().Destroy(p.Session, nil) // as an operator does
	must(t, err)
	receive(t, "the first client notices the loss of the lock", lost)
	secondResult := receive(t, "the second client acquires the lock", got)
	must(t, secondResult.err)
	select {
	case <-secondResult.lost:
		t.Error("the second Lock() returned a closed channel, want the lock to be held")
	default:
	}
	if err := second.Destroy(); !errors.Is(err, api.ErrLockHeld) {
		t.Errorf("Destroy() of a held lock = %v, want %v", err, api.ErrLockHeld)
	}
	must(t, second.Unlock())
	must(t, second.Destroy())
	if p, _, err := c.client.KV().Get("locks/one", nil); p != nil || err != nil {
		t.Errorf("Get() after Destroy() = %+v, %v; want no key", p, err)
	}
}

// testSemaphore covers three clients that compete for two slots.
func testSemaphore(t *testing.T, c cluster) {
	var contenders []*api.Semaphore
	for i, a := range []*agent{c.server, c.client, c.client} {
		s, err := a.SemaphoreOpts(&api.SemaphoreOptions{Prefix: "slots", Limit: 2, Value: []byte(fmt.Sprint(i)),
			SessionTTL: "10s"})
		must(t, err)
		contenders = append(contenders, s)
	}
	for _, s := range contenders[:2] {
		_, err := s.Acquire(nil)
		must(t, err)
	}
	third := make(chan error, 1)
	go func() {
		_, err := contenders[2].Acquire(nil)
		third <- err
	}()
	eventually(t, "the third client waits for a slot", func() error {
		keys, _, err := c.client.KV().Keys("slots/", "", nil)
		if err == nil && len(keys) != 4 { // three contenders and the semaphore itself
			err = fmt.Errorf("Keys(slots/) = %q, want 4 keys", keys)
		}
		return err
	})
	if len(third) != 0 {
		t.Error("the third Acquire() returned while both slots were held, want it to block")
	}
	must(t, contenders[0].Release())
	must(t, receive(t, "the third client acquires a slot", third))
	for _, s := range contenders[1:] {
		must(t, s.Release())
	}
	must(t, contenders[0].Destroy())
}
