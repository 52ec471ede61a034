// Package aclstate stores tokens, policies, roles, auth methods and binding rules: their tables, the commands that
// change them, and the resolution of a secret to its permissions, all within a store transaction.
//
// Rows hold their rules in parsed form, so resolving a token costs one lookup for the token and one
// for each role and policy. Commands are deterministic: the leader chooses IDs and times beforehand.
// A rejected command must change nothing, since commands share a transaction. ApplyBatch is the exception.
package aclstate

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"iter"

	"github.com/hashicorp/go-memdb"

	"tribune/impl/acl"
	"tribune/impl/acl/binding"
	"tribune/impl/api"
	"tribune/impl/store"
)

// The tables.
const (
	tokens        table[Token]             = "acl-tokens"
	policies      table[policyRow]         = "acl-policies"
	roles         table[roleRow]           = "acl-roles"
	initialTokens table[initialTokenRow]   = "acl-seeds"
	methods       table[api.ACLAuthMethod] = "acl-auth-methods"
	bindingRules  table[binding.Rule]      = "acl-binding-rules"
)

// Token is a stored token. It must not be modified.
type Token struct {
	api.ACLToken
	implicit []acl.Grant // from its identities and templated policies
}

type policyRow struct {
	api.ACLPolicy
	rules *acl.Rules
}

// rulesFor returns the rules by which tx decides.
func (p *policyRow) rulesFor(tx *store.Txn) *acl.Rules {
	if tx.Legacy() {
		return p.rules.Legacy()
	}
	return p.rules
}

type roleRow struct {
	api.ACLRole
	implicit []acl.Grant // from its identities and templated policies
}

// An initialTokenRow records that a configured initial token was created, so that the next leader
// does not recreate it after it was deleted. Digest is the hexDigest of its secret.
type initialTokenRow struct{ Digest string }

// Tables returns the schema of this package's tables. The indexes of names are not unique, because
// a secondary datacenter that receives two swapped names holds one of them twice for a moment.
func Tables() []*memdb.TableSchema {
	field := func(name string) memdb.Indexer { return &memdb.StringFieldIndex{Field: name, Lowercase: true} }
	named := func(name store.NameKey) map[string]*memdb.IndexSchema {
		return map[string]*memdb.IndexSchema{
			"id":   {Name: "id", Unique: true, Indexer: field("ID")},
			"name": {Name: "name", Indexer: name},
		}
	}
	return []*memdb.TableSchema{
		{Name: string(policies), Indexes: named(store.ByName(func(p *policyRow) string { return p.Name }))},
		{Name: string(roles), Indexes: named(store.ByName(func(r *roleRow) string { return r.Name }))},
		{Name: string(tokens), Indexes: map[string]*memdb.IndexSchema{
			"id":     {Name: "id", Unique: true, Indexer: field("AccessorID")},
			"secret": {Name: "secret", Unique: true, Indexer: secretIndexer{}},
			"expiry": {Name: "expiry", AllowMissing: true, Indexer: expiryIndexer{}},
		}},
		{Name: string(initialTokens), Indexes: map[string]*memdb.IndexSchema{
			"id": {Name: "id", Unique: true, Indexer: field("Digest")},
		}},
		{Name: string(methods), Indexes: map[string]*memdb.IndexSchema{
			"id": {Name: "id", Unique: true, Indexer: store.ByName(func(m *api.ACLAuthMethod) string { return m.Name })},
		}},
		{Name: string(bindingRules), Indexes: map[string]*memdb.IndexSchema{
			"id":     {Name: "id", Unique: true, Indexer: field("ID")},
			"method": {Name: "method", Indexer: store.ByName(func(r *binding.Rule) string { return r.AuthMethod })},
		}},
	}
}

// secretIndexer indexes tokens by the digest of their secret. In a radix tree of plain secrets, the
// time of a lookup would reveal how much of a guessed secret is correct.
type secretIndexer struct{}

func (secretIndexer) FromObject(row any) (bool, []byte, error) {
	secret := row.(*Token).SecretID
	return secret != "", digest(secret), nil
}

func (secretIndexer) FromArgs(args ...any) ([]byte, error) { return digest(args[0].(string)), nil }

func digest(s string) []byte {
	sum := sha256.Sum256([]byte(s))
	return sum[:]
}

// expiryIndexer orders the tokens that expire by their expiration time.
type expiryIndexer struct{}

func (expiryIndexer) FromObject(row any) (bool, []byte, error) {
	t := row.(*Token).ExpirationTime
	if t == nil {
		return false, nil, nil
	}
	return true, binary.BigEndian.AppendUint64(nil, uint64(max(t.UnixMilli(), 0))), nil
}

func (expiryIndexer) FromArgs(...any) ([]byte, error) {
	return nil, errors.New("the expiry index can only be scanned")
}

// A table is the name of a memdb table with rows of type Row. Reads can fail only because of a bug,
// such as an unknown table or index; they panic then, so that no caller can mistake a
// failed lookup of a denying policy for its absence.
type table[Row any] string

// find returns the row with a key in an index, or nil, and watches it in ws, which may be nil.
func (t table[Row]) find(tx *store.Txn, ws store.WatchSet, index, key string) *Row {
	watch, found, err := tx.First(string(t), index, key)
	if err != nil {
		panic(fmt.Sprintf("aclstate: read %s: %v", string(t), err))
	}
	ws.Add(watch)
	row, _ := found.(*Row)
	return row
}

func (t table[Row]) get(tx *store.Txn, id string) *Row { return t.find(tx, nil, "id", id) }

// scan iterates over all rows of an index, or those with a key, in its order.
func (t table[Row]) scan(tx *store.Txn, index string, key ...any) iter.Seq[*Row] {
	return func(yield func(*Row) bool) {
		rows, err := tx.Get(string(t), index, key...)
		if err != nil {
			panic(fmt.Sprintf("aclstate: read %s: %v", string(t), err))
		}
		for row := rows.Next(); row != nil; row = rows.Next() {
			if !yield(row.(*Row)) {
				return
			}
		}
	}
}

func (t table[Row]) insert(tx *store.Txn, index uint64, row *Row) error {
	if err := tx.Insert(string(t), row); err != nil {
		return fmt.Errorf("write %s: %w", string(t), err)
	}
	return t.recordChange(tx, index, row)
}

// remove deletes the rows with the given IDs, and skips missing ones.
func (t table[Row]) remove(tx *store.Txn, index uint64, ids ...string) error {
	for _, id := range ids {
		row := t.get(tx, id)
		if row == nil {
			continue
		}
		err := errors.Join(tx.Delete(string(t), row), t.recordChange(tx, index, row), t.recordLinkChange(tx, index))
		if err != nil {
			return fmt.Errorf("delete from %s: %w", string(t), err)
		}
	}
	return nil
}

// The insert functions store an object without changing its CreateIndex and ModifyIndex. They compute its hash
// unless it already has one, from another datacenter or a snapshot.

func insertToken(tx *store.Txn, t api.ACLToken) error {
	if t.ExpirationTime != nil && t.ExpirationTime.IsZero() {
		t.ExpirationTime = nil
	}
	if len(t.Hash) == 0 {
		// The creation time is hashed in place of the immutable fields, which include the secret.
		t.Hash = hash(t.Description, t.ACLGrants, t.Roles, t.CreateTime.UnixNano())
	}
	return tokens.insert(tx, t.ModifyIndex, &Token{t, acl.ImplicitGrants(t.ACLGrants)})
}

func insertPolicy(tx *store.Txn, p api.ACLPolicy) error {
	rules, err := acl.Parse(p.Rules)
	if err != nil {
		return fmt.Errorf("policy %q: %w", p.Name, err)
	}
	if len(p.Hash) == 0 {
		p.Hash = hash(p.Name, p.Description, p.Rules, p.Datacenters)
	}
	return policies.insert(tx, p.ModifyIndex, &policyRow{p, rules})
}

func insertRole(tx *store.Txn, r api.ACLRole) error {
	if len(r.Hash) == 0 {
		r.Hash = hash(r.Name, r.Description, r.ACLGrants)
	}
	return roles.insert(tx, r.ModifyIndex, &roleRow{r, acl.ImplicitGrants(r.ACLGrants)})
}

func hash(fields ...any) []byte {
	h := sha256.New()
	_ = json.NewEncoder(h).Encode(fields) // strings and integers always encode
	return h.Sum(nil)
}

// The put functions store an object with the given ModifyIndex. An existing object keeps its CreateIndex.

func putToken(tx *store.Txn, index uint64, t api.ACLToken) error {
	t.CreateIndex, t.ModifyIndex = index, index
	if old := tokens.get(tx, t.AccessorID); old != nil {
		t.CreateIndex = old.CreateIndex
	}
	return insertToken(tx, t)
}

func putPolicy(tx *store.Txn, index uint64, p api.ACLPolicy) error {
	p.CreateIndex, p.ModifyIndex = index, index
	old := policies.get(tx, p.ID)
	if old != nil {
		p.CreateIndex = old.CreateIndex
	}
	if err := insertPolicy(tx, p); err != nil || old == nil || old.Name == p.Name {
		return err
	}
	return policies.recordLinkChange(tx, index)
}

func putRole(tx *store.Txn, index uint64, r api.ACLRole) error {
	r.CreateIndex, r.ModifyIndex = index, index
	old := roles.get(tx, r.ID)
	if old != nil {
		r.CreateIndex = old.CreateIndex
	}
	if err := insertRole(tx, r); err != nil || old == nil || old.Name == r.Name {
		return err
	}
	return roles.recordLinkChange(tx, index)
}
