package aclcache

import (
	"tribune/impl/api"
	"tribune/impl/base/memory"
)

// A footprint is the size of a set of identities, in which rules that they share count once.
type footprint struct {
	bytes int
	users map[string]int // by the text of rules
}

func (f *footprint) add(id *api.ACLIdentity) {
	f.bytes += memory.Size(id)
	for _, p := range id.Policies {
		if f.users[p.Rules] > 0 {
			f.bytes -= len(p.Rules)
		}
		f.users[p.Rules]++
	}
}

func (f *footprint) remove(id *api.ACLIdentity) {
	f.bytes -= memory.Size(id)
	for _, p := range id.Policies {
		f.users[p.Rules]--
		if f.users[p.Rules] > 0 {
			f.bytes += len(p.Rules)
		} else {
			delete(f.users, p.Rules)
		}
	}
}
