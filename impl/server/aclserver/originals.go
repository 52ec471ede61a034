package aclserver

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/client/aclcache"
	"tribune/impl/fsm/aclstate"
)

// A verdict tells how a token in the primary datacenter compares with its copy.
type verdict int

const (
	unchanged verdict = iota // or not known
	changed
	deleted
)

// originals holds what the primary datacenter has said about copied tokens since this server last trusted the copies.
// It is apart from Service.cache, whose entries can be older than the copies.
type originals struct {
	cache *aclcache.Cache // never extends an entry

	mu       sync.Mutex
	verdicts map[string]verdict // by secret; they outlast the TTL, and the number of copies limits them
}

func (o *originals) verdict(secret string) verdict {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.verdicts[secret]
}

func (o *originals) record(secret string, v verdict) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.verdicts[secret] = v
}

func (o *originals) forget() {
	o.cache.Clear()
	o.mu.Lock()
	defer o.mu.Unlock()
	clear(o.verdicts)
}

// fetchOriginal fetches a copied token from the primary datacenter, and records how the two compare.
func (s *Service) fetchOriginal(ctx context.Context, secret string) (api.ACLIdentity, error) {
	original, err := s.fetchFromPrimary(ctx, secret)
	tx := s.config.State.Read()
	copied := aclstate.BySecret(tx, nil, secret)
	switch {
	case copied == nil: // replication has just deleted it
	case acl.IsNotFound(err):
		s.originals.record(copied.SecretID, deleted)
	case err != nil: // the last verdict holds
	case sameContent(original, copied.Identity(tx)):
		s.originals.record(copied.SecretID, unchanged)
	default:
		s.originals.record(copied.SecretID, changed)
	}
	return original, err
}

// sameContent compares two identities as replication does, by their hashes.
func sameContent(a, b api.ACLIdentity) bool {
	sameRole := func(x, y api.ACLRole) bool { return bytes.Equal(x.Hash, y.Hash) }
	samePolicy := func(x, y api.ACLPolicy) bool { return bytes.Equal(x.Hash, y.Hash) }
	return bytes.Equal(a.Token.Hash, b.Token.Hash) &&
		slices.EqualFunc(a.Roles, b.Roles, sameRole) &&
		slices.EqualFunc(a.Policies, b.Policies, samePolicy)
}

// resolveDistrusted resolves a global token at the primary datacenter, although this one has a copy with the given permissions.
// If the primary gives no verdict, the copy applies whatever the down policy, as it does while replication works.
func (s *Service) resolveDistrusted(ctx context.Context, secret string, copied *aclstate.Token,
	permissions *acl.Authorizer) (Principal, error) {
	ctx, cancel := context.WithTimeout(ctx, primaryTimeout)
	defer cancel()
	p, err := resolveThrough(ctx, s.originals.cache, secret)
	if p.Fetched != nil || acl.IsNotFound(err) {
		return p, err
	}
	isRateLimited := err != nil && !aclcache.IsOutage(err)
	switch last := s.originals.verdict(copied.SecretID); {
	case last == deleted:
		return Principal{}, acl.ErrNotFound
	case last == changed && isRateLimited: // any client can cause that, so it must not restore old permissions
		return Principal{}, err
	}
	return copiedPrincipal(copied, permissions, p.Recheck)
}
