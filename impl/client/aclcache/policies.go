package aclcache

import (
	"sync"

	"github.com/hashicorp/golang-lru/simplelru"

	"tribune/impl/acl"
	"tribune/impl/api"
)

// policyCapacity is the number of policies whose rules are kept for further tokens. An evicted policy stays in use
// by the tokens that have it.
const policyCapacity = 4096

// policyCache lets the tokens that have a policy share one copy of its rules, parsed once. It is safe for
// concurrent use.
type policyCache struct {
	maxBytes int

	mu     sync.Mutex
	latest *simplelru.LRU // policy ID to parsedPolicy
	bytes  int            // of their texts
}

type parsedPolicy struct {
	text  string
	rules func() (*acl.Rules, error) // parses text at the first call, without the cache's lock
}

func newPolicyCache(maxBytes int) *policyCache {
	c := &policyCache{maxBytes: maxBytes}
	evicted := func(_, p any) { c.bytes -= len(p.(parsedPolicy).text) }
	c.latest, _ = simplelru.NewLRU(policyCapacity, evicted) // fails only if the capacity is not positive
	return c
}

// parse returns the rules of p, and makes p.Rules refer to the shared copy of its text. It compares texts, since
// indexes can repeat after a restore.
func (c *policyCache) parse(p *api.ACLPolicy) (*acl.Rules, error) {
	c.mu.Lock()
	found, _ := c.latest.Get(p.ID)
	parsed, ok := found.(parsedPolicy)
	if text := p.Rules; !ok || parsed.text != text {
		parsed = parsedPolicy{text, sync.OnceValues(func() (*acl.Rules, error) { return acl.Parse(text) })}
		c.latest.Remove(p.ID)
		c.latest.Add(p.ID, parsed)
		c.bytes += len(text)
	}
	for c.bytes > c.maxBytes {
		c.latest.RemoveOldest()
	}
	c.mu.Unlock()
	p.Rules = parsed.text
	return parsed.rules()
}
