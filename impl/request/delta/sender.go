package delta

import (
	"cmp"
	"crypto/rand"
	"slices"

	"tribune/impl/api"
	"tribune/impl/base/sizes"
)

// A Sender keeps the lists that a server has sent. It is safe for concurrent use.
type Sender struct {
	minItems int
	lists    store
}

// NewSender returns a Sender that keeps up to limits.DeltaCache bytes of lists with at least limits.DeltaMinItems items.
func NewSender(limits sizes.Limits) *Sender {
	limits = limits.WithDefaults()
	return &Sender{minItems: limits.DeltaMinItems, lists: store{limit: limits.DeltaCache}}
}

func (s *Sender) appliesTo(r *api.CatalogRequest, items int) bool {
	return r.AcceptDelta && items >= s.minItems
}

// Send returns the response to the request r of a method, given its whole result.
func Send[T Item](s *Sender, method string, r *api.CatalogRequest, whole api.List[T]) api.List[T] {
	if !s.appliesTo(r, len(whole.Items)) {
		return whole
	}
	rows := make([]*T, len(whole.Items))
	for i := range rows {
		rows[i] = &whole.Items[i]
	}
	d, sent := describe(s, method, r, rows, entryOfCopy)
	return api.List[T]{Items: values(sent), Delta: d, QueryMeta: whole.QueryMeta}
}

// SendRows is like Send, but copies only the items that it sends. Like the rows of the store, each item must have an
// allocation of its own, and never change.
func SendRows[T Item](s *Sender, method string, r *api.CatalogRequest, whole api.List[*T]) api.List[T] {
	if !s.appliesTo(r, len(whole.Items)) {
		return api.List[T]{Items: values(whole.Items), QueryMeta: whole.QueryMeta}
	}
	d, sent := describe(s, method, r, whole.Items, entryOfRow)
	return api.List[T]{Items: values(sent), Delta: d, QueryMeta: whole.QueryMeta}
}

func values[T Item](rows []*T) []T {
	items := slices.Grow([]T(nil), len(rows))
	for _, row := range rows {
		items = append(items, *row)
	}
	return items
}

// describe keeps the result of r, and returns its differences from the base of r with the items that they add. If the
// result is too large to keep, describe returns nil and all items.
func describe[T Item](s *Sender, method string, r *api.CatalogRequest, items []*T,
	newEntry func(*T) *entry[T]) (*api.ListDelta, []*T) {
	// Without the token in the key, agents with different tokens share a list if they see the same items.
	query := keyOf(method, "", r)
	s.lists.mu.Lock()
	base := named[T](&s.lists, r.DeltaBase)
	// Without the agent's base, the result that another agent got still saves copying and measuring the items.
	similar := cmp.Or(base, latest[T](&s.lists, query), &list[T]{})
	s.lists.mu.Unlock()

	edits, added := diff(similar.entries, items)
	fresh := make([]*entry[T], len(added))
	for i, item := range added {
		fresh[i] = newEntry(item)
	}
	entries, err := apply(similar.entries, edits, fresh)
	if err != nil { // two items have the same ID
		return nil, items
	}
	name, kept := nameOf(s, query, keyOf(method, r.Token, r), entries, fresh)
	switch {
	case !kept:
		return nil, items
	case base == nil:
		return &api.ListDelta{Name: name, Edits: []api.ListEdit{{Add: len(items)}}}, items
	}
	return &api.ListDelta{Name: name, Base: base.name, Edits: edits}, added
}

// nameOf keeps entries as the latest result of a query, and returns its name. An equal result keeps its name, so all
// agents that follow a list name the same base, and their queries can share one execution.
func nameOf[T Item](s *Sender, query, withToken queryKey, entries, fresh []*entry[T]) (name string, kept bool) {
	s.lists.mu.Lock()
	defer s.lists.mu.Unlock()
	sameItem := func(a, b *entry[T]) bool { return a == b || equal(a.item, b.item) }
	if l := latest[T](&s.lists, query); l != nil && slices.EqualFunc(l.entries, entries, sameItem) {
		supersede(&s.lists, withToken, l)
		return l.name, true
	}
	l := newList(rand.Text(), entries, fresh)
	supersede(&s.lists, withToken, l)
	return l.name, keep(&s.lists, query, l)
}
