package aclcache

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
)

const ttl = 30 * time.Second

// fakeServers resolves every secret, unless err is set.
type fakeServers struct {
	err     error
	expires *time.Time
	calls   atomic.Int32
}

func (s *fakeServers) fetch(_ context.Context, secret string) (api.ACLIdentity, error) {
	s.calls.Add(1)
	time.Sleep(time.Millisecond)
	return api.ACLIdentity{
		Token:    api.ACLToken{AccessorID: secret, ExpirationTime: s.expires},
		Policies: []api.ACLPolicy{{Rules: `operator = "read"`}},
	}, s.err
}

// withCache runs f in virtual time. The function check resolves a secret; want is whether that must
// yield operator:read.
func withCache(t *testing.T, p DownPolicy, f func(s *fakeServers, check func(secret string, want bool))) {
	synctest.Test(t, func(t *testing.T) {
		s := &fakeServers{}
		c := New(Config{TTL: ttl, DownPolicy: p, Fetch: s.fetch})
		defer c.Close()
		f(s, func(secret string, want bool) {
			t.Helper()
			r, err := c.Resolve(t.Context(), secret)
			if got := err == nil && r.Permissions.Allows(acl.Operator, acl.Read, ""); got != want {
				t.Errorf("%s, servers return %v: Resolve(%q) allowed = %v (%v), want %v", p, s.err, secret, got, err, want)
			}
			time.Sleep(time.Second)
			synctest.Wait() // for a refresh in the background
		})
	})
}

func TestDownPolicies(t *testing.T) {
	for _, p := range []DownPolicy{ExtendCache, AsyncCache, Deny, Allow} {
		withCache(t, p, func(s *fakeServers, check func(string, bool)) {
			check("seen", true)
			s.err = fault.New(fault.Unavailable, "down")
			check("seen", true)
			time.Sleep(ttl)
			check("seen", p != Deny)
			check("unseen", p == Allow)

			s.err = fault.New(fault.Busy, "rate limit")
			check("unseen", false)

			s.err = nil // errors from the outage must not be cached
			check("seen", true)
			check("unseen", true)

			s.err = acl.ErrNotFound
			time.Sleep(ttl)
			check("seen", p == AsyncCache)
			check("seen", false)

			s.err = fault.New(fault.Unavailable, "down") // a revoked token is not extended
			check("seen", p == Allow)
		})
	}
}

func TestExtendedTokenStillExpires(t *testing.T) {
	withCache(t, ExtendCache, func(s *fakeServers, check func(string, bool)) {
		s.expires = new(time.Now().Add(time.Hour))
		check("a", true)
		s.err = fault.New(fault.Unavailable, "down")
		time.Sleep(time.Hour)
		check("a", false)
	})
}

func TestRequestsShareAFetch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &fakeServers{}
		c := New(Config{TTL: ttl, Fetch: s.fetch})
		defer c.Close()
		var requests sync.WaitGroup
		for range 100 {
			requests.Go(func() { _, _ = c.Resolve(t.Context(), "a") })
		}
		requests.Wait()
		if n := s.calls.Load(); n != 1 {
			t.Errorf("100 concurrent calls of Resolve fetched %d times, want 1", n)
		}
	})
}

func TestSlowResponseDoesNotExtendTTL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int32
		c := New(Config{TTL: time.Second, DownPolicy: Deny, Fetch: func(context.Context, string) (api.ACLIdentity, error) {
			if calls.Add(1) > 1 {
				return api.ACLIdentity{}, acl.ErrNotFound
			}
			time.Sleep(8 * time.Second) // the token is deleted while the response travels
			return api.ACLIdentity{}, nil
		}})
		defer c.Close()
		var first sync.WaitGroup
		defer first.Wait()
		first.Go(func() {
			if _, err := c.Resolve(t.Context(), "secret"); err != nil {
				t.Errorf("Resolve before the deletion = %v, want nil", err)
			}
		})
		time.Sleep(5 * time.Second)
		if _, err := c.Resolve(t.Context(), "secret"); !acl.IsNotFound(err) {
			t.Errorf("Resolve five TTLs later = %v, want %v", err, acl.ErrNotFound)
		}
	})
}
