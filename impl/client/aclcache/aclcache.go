// Package aclcache resolves tokens for agents that do not store them: client agents, and the servers
// of a secondary datacenter that has no usable copy of the global tokens.
//
// Each entry is a complete identity (a token with its roles and policies) that a server has sent. Errors
// and unknown secrets are not cached, so a new token works at once, and so does any token after an outage.
package aclcache

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/simplelru"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/sizes"
)

// DownPolicy selects the permissions that apply while a token cannot be resolved.
type DownPolicy string

// The down policies.
const (
	ExtendCache DownPolicy = "extend-cache" // cached permissions however old, otherwise the default policy
	AsyncCache  DownPolicy = "async-cache"  // the same, but Cache.Resolve does not wait for a refresh
	Deny        DownPolicy = "deny"
	Allow       DownPolicy = "allow"
)

// Extends reports whether permissions stay valid beyond their TTL during an outage.
func (p DownPolicy) Extends() bool { return p == ExtendCache || p == AsyncCache }

// Fallback returns the permissions of a secret during an outage, if there are no cached permissions to extend.
func (p DownPolicy) Fallback(env acl.Environment, secret string) *acl.Authorizer {
	if !p.Extends() {
		env.DefaultAllow = p == Allow
	}
	if secret == "" {
		return acl.New(env, api.ACLAnonymousID)
	}
	return acl.New(env, "primary-dc-down") // Consul's placeholder accessor ID, used here for any outage
}

// IsOutage reports whether the down policy applies after a failed resolution. A rate limit is not an
// outage, since any client can cause it.
func IsOutage(err error) bool {
	kind := fault.Of(err)
	return err != nil && !acl.IsNotFound(err) && !errors.Is(err, acl.ErrRootSecret) &&
		kind != fault.Busy && kind != fault.Later
}

const (
	capacity     = 16384            // tokens
	fetchTimeout = 10 * time.Second // meant to outlast a leader election
	// refreshWait limits the wait for a refresh, counted from its start, if the old permissions can be extended.
	// Once a refresh has failed in an outage, requests skip that wait for the next min(refreshWait, TTL).
	refreshWait = 2 * time.Second
)

// Config holds the settings and dependencies of a Cache.
type Config struct {
	Env        acl.Environment
	TTL        time.Duration
	DownPolicy DownPolicy
	Fetch      func(ctx context.Context, secret string) (api.ACLIdentity, error)
	// MaxBytes limits the cached identities, and separately the rules in a policyCache. Rules count as their text. Zero
	// selects the default.
	MaxBytes int
}

// Result is a resolved token.
type Result struct {
	Permissions *acl.Authorizer
	Identity    *api.ACLIdentity // nil if the permissions come from DownPolicy.Fallback
	Expires     time.Time        // time at which the TTL ends; zero if Identity is nil
}

type entry struct {
	Result
	failed time.Time // when a refresh last failed because of an outage
}

// A flight is a fetch in progress. Concurrent requests with the same secret share it.
type flight struct {
	started time.Time
	done    chan struct{} // closed when result and err are set
	result  Result
	err     error
}

// Cache resolves secrets. It is safe for concurrent use.
type Cache struct {
	config Config
	ctx    context.Context // parent context of all fetches
	stop   context.CancelFunc
	wg     sync.WaitGroup

	policies *policyCache

	mu      sync.Mutex
	entries *simplelru.LRU // secret to *entry
	size    footprint      // of entries
	flights map[string]*flight
}

// New returns an empty cache. The caller must close it.
func New(config Config) *Cache {
	config.MaxBytes = cmp.Or(config.MaxBytes, sizes.Default().ACLCache)
	c := &Cache{config: config, policies: newPolicyCache(config.MaxBytes), flights: map[string]*flight{}}
	c.size.users = map[string]int{}
	evicted := func(_, e any) { c.size.remove(e.(*entry).Identity) }
	c.entries, _ = simplelru.NewLRU(capacity, evicted) // fails only if the capacity is not positive
	c.ctx, c.stop = context.WithCancel(context.Background())
	return c
}

// Close cancels all fetches and waits for them.
func (c *Cache) Close() {
	c.mu.Lock()
	c.stop()
	c.mu.Unlock()
	c.wg.Wait()
}

// Clear removes all entries. A fetch in progress still adds its own.
func (c *Cache) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries.Purge()
}

// Resolve returns the permissions of a secret.
func (c *Cache) Resolve(ctx context.Context, secret string) (Result, error) {
	if err := acl.CheckSecret(secret); err != nil {
		return Result{}, err
	}
	start := time.Now()
	old, f, err := c.lookup(secret)
	result := old.Result
	if f != nil {
		result, err = c.await(ctx, secret, old, f)
		if fetched := result.Identity != nil && result.Identity != old.Identity; fetched && result.Expires.Before(start) {
			return c.Resolve(ctx, secret) // the shared fetch had outlasted its TTL before this request joined it
		}
	}
	if result.Identity != nil && result.Identity.Token.Expired(time.Now()) {
		return Result{}, acl.ErrNotFound
	}
	return result, err
}

// lookup returns the entry of a secret, or the zero entry, and a flight unless the entry is fresh.
// It returns an error if the cache is closed.
func (c *Cache) lookup(secret string) (entry, *flight, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.ctx.Err(); err != nil {
		return entry{}, nil, err
	}
	var e entry
	if found, ok := c.entries.Get(secret); ok {
		e = *found.(*entry)
	}
	if time.Now().Before(e.Expires) {
		return e, nil, nil
	}
	f := c.flights[secret]
	if f == nil {
		f = &flight{started: time.Now(), done: make(chan struct{})}
		c.flights[secret] = f
		c.wg.Go(func() { c.fetch(secret, f) })
	}
	return e, f, nil
}

// await returns the outcome of a flight, or the down policy's substitute for it.
func (c *Cache) await(ctx context.Context, secret string, old entry, f *flight) (Result, error) {
	policy := c.config.DownPolicy
	extend := old.Permissions != nil && policy.Extends()
	var timeout <-chan time.Time
	if extend {
		if policy == AsyncCache || time.Since(old.failed) < min(refreshWait, c.config.TTL) {
			return old.Result, nil
		}
		timeout = time.After(refreshWait - time.Since(f.started))
	}
	select {
	case <-ctx.Done():
		return Result{}, ctx.Err()
	case <-timeout:
		return old.Result, nil
	case <-f.done:
	}
	switch {
	case !IsOutage(f.err):
		return f.result, f.err
	case extend:
		return old.Result, nil
	}
	return Result{Permissions: policy.Fallback(c.config.Env, secret)}, nil
}

func (c *Cache) fetch(secret string, f *flight) {
	defer close(f.done)
	ctx, cancel := context.WithTimeout(c.ctx, fetchTimeout)
	defer cancel()
	var permissions *acl.Authorizer
	id, err := c.config.Fetch(ctx, secret)
	if err == nil {
		permissions, err = acl.CompileWith(c.config.Env, id, c.policies.parse)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.flights, secret)
	f.err = err
	switch old, cached := c.entries.Peek(secret); {
	case err == nil:
		// The TTL starts with the fetch: the token may have been revoked while the response traveled.
		f.result = Result{Permissions: permissions, Identity: &id, Expires: f.started.Add(c.config.TTL)}
		c.store(secret, f.result)
	case acl.IsNotFound(err):
		c.entries.Remove(secret)
	case cached && IsOutage(err):
		old.(*entry).failed = time.Now()
	}
}

// store replaces the entry of a secret, and evicts the least recently used ones to make room. The caller holds c.mu.
func (c *Cache) store(secret string, r Result) {
	c.size.add(r.Identity)
	c.entries.Remove(secret) // Add does not report an entry that it replaces
	c.entries.Add(secret, &entry{Result: r})
	for c.size.bytes > c.config.MaxBytes && c.entries.Len() > 1 {
		c.entries.RemoveOldest()
	}
}
