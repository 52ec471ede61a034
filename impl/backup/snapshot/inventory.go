package snapshot

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"iter"
	"maps"
	"net/url"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/pack"
	"tribune/impl/fsm"
)

// An Inventory holds a hash of every item that users store in a state. It omits autopilot's settings and
// internal data, such as the built-in CA, network coordinates, tombstones, lock-delays and the indexes of tables.
type Inventory struct{ sections []section }

// section holds the items of one kind, by name.
type section struct {
	kind  string
	items map[string]item
}

type item struct {
	sum [sha256.Size]byte
	volatility
}

// volatility describes how an item can change in a running cluster without a user's write.
type volatility uint8

const (
	stable   volatility = iota
	synced              // an agent keeps it up to date
	expiring            // a session with a TTL, a key or query tied to one, or an expired token
)

// NewInventory returns the inventory of a state.
func NewInventory(s *fsm.State) (*Inventory, error) {
	nodeVolatility, sessionVolatility := map[string]volatility{}, map[string]volatility{}
	for _, c := range s.Catalog.Checks {
		if c.CheckID == api.SerfCheckID {
			nodeVolatility[c.Node] = synced
		}
	}
	for _, session := range s.Sessions.Sessions {
		if ttl, _ := time.ParseDuration(session.TTL); ttl > 0 {
			sessionVolatility[session.ID] = expiring
		}
	}

	b := inventoryBuilder{codec: pack.New(newHandle())}
	b.begin("keys")
	for _, stored := range s.KV.Entries {
		e := *stored
		if len(e.Value) == 0 {
			e.Value = nil
		}
		b.add(e.Key, &e, sessionVolatility[e.Session])
	}
	b.begin("sessions")
	for _, session := range s.Sessions.Sessions {
		b.addNested(session.ID, session, sessionVolatility[session.ID])
	}
	b.begin("prepared queries")
	for _, q := range s.Queries.Queries {
		b.addNested(q.ID, q, sessionVolatility[q.Session])
	}
	b.begin("nodes")
	for _, n := range s.Catalog.Nodes {
		// A restore can change a node's datacenter, and early releases of Consul do not save a node's indexes.
		n.Datacenter, n.RaftIndex = "", api.RaftIndex{}
		b.addNested(n.Node, n, nodeVolatility[n.Node])
	}
	b.begin("services")
	for _, service := range s.Catalog.Services {
		b.addNested(url.PathEscape(service.Node)+"/"+service.ID, service, nodeVolatility[service.Node])
	}
	b.begin("checks")
	for _, c := range s.Catalog.Checks {
		c.CriticalTime = api.CriticalTime{}
		b.addNested(url.PathEscape(c.Node)+"/"+c.CheckID, c, nodeVolatility[c.Node])
	}
	b.begin("ACL tokens")
	for _, t := range s.ACL.Tokens {
		v := stable
		if t.Expired(time.Now()) {
			v = expiring
		}
		t.Hash = nil // a restore fills in missing hashes
		b.addNested(t.AccessorID, t, v)
	}
	b.begin("ACL policies")
	for _, p := range s.ACL.Policies {
		p.Hash = nil
		b.addNested(p.Name, p, stable)
	}
	b.begin("ACL roles")
	for _, r := range s.ACL.Roles {
		r.Hash = nil
		b.addNested(r.Name, r, stable)
	}
	b.begin("ACL auth methods")
	for _, m := range s.ACL.AuthMethods {
		b.addNested(m.Name, m, stable)
	}
	b.begin("ACL binding rules")
	for _, r := range s.ACL.BindingRules {
		b.addNested(r.ID, r, stable)
	}
	return &b.Inventory, b.err
}

type inventoryBuilder struct {
	Inventory
	codec *pack.Codec
	err   error // first encoding error
}

func (b *inventoryBuilder) begin(kind string) {
	b.sections = append(b.sections, section{kind, map[string]item{}})
}

func (b *inventoryBuilder) add(name string, value any, v volatility) {
	encoded, err := b.codec.Encode(value)
	b.err = cmp.Or(b.err, err)
	b.sections[len(b.sections)-1].items[name] = item{sha256.Sum256(encoded), v}
}

// addNested is add for a value with lists or maps. Empty ones count as absent: Consul stores either, and a restore
// does not keep the difference.
func (b *inventoryBuilder) addNested(name string, value any, v volatility) {
	var tree any
	encoded, err := b.codec.Encode(value)
	if err == nil {
		err = b.codec.Decode(encoded, &tree)
	}
	b.err = cmp.Or(b.err, err)
	b.add(name, emptyToNil(tree), v)
}

// Counts yields every kind of item with the number of its items.
func (inv *Inventory) Counts() iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for _, s := range inv.sections {
			if !yield(s.kind, len(s.items)) {
				return
			}
		}
	}
}

// Digest returns a SHA-256 over all items, in hexadecimal.
func (inv *Inventory) Digest() string {
	h := sha256.New()
	for _, s := range inv.sections {
		for _, name := range slices.Sorted(maps.Keys(s.items)) {
			sum := s.items[name].sum
			h.Write(sum[:])
		}
	}
	return hex.EncodeToString(h.Sum(nil))
}

// Difference compares the items of one kind in a source and a target. The lists hold sorted names.
type Difference struct {
	Kind      string
	Total     int      // items in the source
	Missing   []string // only in the source
	Different []string
	// Volatile lists an item instead of Missing or Different if an agent syncs it in the target, or if on either
	// side it is an expired token or depends on a session's TTL.
	Volatile []string
	Added    []string // only in the target
}

// Compare returns the differences between inv, the source, and a target, for every kind of item.
func (inv *Inventory) Compare(target *Inventory) []Difference {
	var all []Difference
	for i, s := range inv.sections {
		targetItems := target.sections[i].items
		d := Difference{Kind: s.kind, Total: len(s.items)}
		for name, want := range s.items {
			switch got, found := targetItems[name]; {
			case got.sum == want.sum:
			case want.volatility == expiring, got.volatility != stable:
				d.Volatile = append(d.Volatile, name)
			case found:
				d.Different = append(d.Different, name)
			default:
				d.Missing = append(d.Missing, name)
			}
		}
		for name := range targetItems {
			if _, found := s.items[name]; !found {
				d.Added = append(d.Added, name)
			}
		}
		for _, names := range [][]string{d.Missing, d.Different, d.Volatile, d.Added} {
			slices.Sort(names)
		}
		all = append(all, d)
	}
	return all
}
