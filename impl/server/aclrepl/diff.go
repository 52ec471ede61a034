package aclrepl

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	"tribune/impl/api"
	"tribune/impl/fsm/aclstate"
)

var errIncomplete = errors.New("the primary datacenter's response omits a changed object")

// diff returns the changes that turn the local objects into the remote ones. It returns errIncomplete
// if remote lacks the content of an object that differs.
func diff(local, remote api.ACLChangesResponse) (aclstate.Batch, error) {
	var b aclstate.Batch
	var errs [3]error
	b.Policies, b.DeletePolicies, errs[0] = diffKind(local.Policies, remote.Policies,
		func(p api.ACLPolicy) string { return p.ID })
	b.Roles, b.DeleteRoles, errs[1] = diffKind(local.Roles, remote.Roles,
		func(r api.ACLRole) string { return r.ID })
	b.Tokens, b.DeleteTokens, errs[2] = diffKind(local.Tokens, remote.Tokens,
		func(t api.ACLToken) string { return t.AccessorID })
	return b, cmp.Or(errs[:]...)
}

func diffKind[Object any](local, remote api.ACLChanges[Object], idOf func(Object) string) (
	put []Object, deleted []string, err error) {
	differs := map[string]bool{}
	for id, hash := range remote.Hashes {
		if !bytes.Equal(hash, local.Hashes[id]) {
			differs[id] = true
		}
	}
	for _, o := range remote.Modified {
		if differs[idOf(o)] {
			put = append(put, o)
		}
	}
	if len(put) != len(differs) {
		return nil, nil, errIncomplete
	}
	for id := range local.Hashes {
		if _, ok := remote.Hashes[id]; !ok {
			deleted = append(deleted, id)
		}
	}
	slices.Sort(deleted)
	return put, deleted, nil
}

// batchSize is the size in bytes beyond which changes continue in another log entry.
const batchSize = 256 << 10

// split divides changes into log entries, keeping their order. Nearly always one is enough.
func split(all aclstate.Batch) []aclstate.Batch {
	var s splitter
	distribute(&s, all.DeleteTokens, &s.current.DeleteTokens)
	distribute(&s, all.Policies, &s.current.Policies)
	distribute(&s, all.Roles, &s.current.Roles)
	distribute(&s, all.Tokens, &s.current.Tokens)
	distribute(&s, all.DeleteRoles, &s.current.DeleteRoles)
	distribute(&s, all.DeletePolicies, &s.current.DeletePolicies)
	s.flush()
	return s.batches
}

type splitter struct {
	batches []aclstate.Batch
	current aclstate.Batch
	size    int // estimated size of current in bytes
}

func (s *splitter) flush() {
	if s.current.Len() > 0 {
		s.batches = append(s.batches, s.current)
	}
	s.current, s.size = aclstate.Batch{}, 0
}

// distribute appends items to a field of s.current, and starts a new batch whenever batchSize is reached.
func distribute[Item any](s *splitter, items []Item, field *[]Item) {
	for _, item := range items {
		*field = append(*field, item)
		encoded, _ := json.Marshal(item) // only an estimate of the size in the log
		if s.size += len(encoded); s.size >= batchSize {
			s.flush()
		}
	}
}
