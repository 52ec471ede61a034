package delta

import (
	"crypto/sha256"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	lru "container/list"

	"tribune/impl/api"
)

// A list is a result that is kept as a base. It never changes.
type list[T Item] struct {
	name    string
	entries []*entry[T]
	size    int // in bytes, as if it shared no entry with another list
	ownSize int // in bytes, without the entries that it took over from its base
}

// newList returns a list of entries, of which those in fresh belong to no other list.
func newList[T Item](name string, entries, fresh []*entry[T]) *list[T] {
	const pointerSize = 8
	return &list[T]{
		name: name, entries: entries,
		size:    len(name) + totalSize(entries),
		ownSize: slotOverhead + pointerSize*len(entries) + totalSize(fresh),
	}
}

func totalSize[T Item](entries []*entry[T]) (size int) {
	for _, e := range entries {
		size += e.size
	}
	return size
}

// A queryKey is equal for queries whose results are likely to be alike. It is a hash, since requests may be large.
type queryKey [sha256.Size]byte

func keyOf(method, token string, r *api.CatalogRequest) queryKey {
	parts := []string{
		method, token, r.Node, r.Service, r.State, r.Address, r.Filter, r.Source.Node,
		strconv.FormatBool(r.Passing), strconv.FormatBool(r.Effective), strconv.FormatBool(r.Brief),
	}
	if r.Source.Node == api.NearIP {
		parts = append(parts, r.Source.IP)
	}
	parts = append(parts, r.Tags...)
	for _, key := range slices.Sorted(maps.Keys(r.NodeMeta)) {
		parts = append(parts, key, r.NodeMeta[key])
	}
	return sha256.Sum256([]byte(strings.Join(parts, "\x00")))
}

// A store keeps lists by name, and the name of the latest list of each query. Beyond its limit in bytes, it drops what
// has not been used for the longest time. The caller holds mu.
type store struct {
	mu     sync.Mutex
	limit  int
	size   int
	slots  map[slotKey]*lru.Element
	recent lru.List // of slots, the most recently used first
}

// A slotKey has either the name of a list, or a query.
type slotKey struct {
	name      string
	query     queryKey
	isHistory bool // the slot has the versions of the query, and not its latest list
}

type slot struct {
	key   slotKey
	value any // for a name, a *list of one of the types of Item; for a query, a name or a []version
	size  int
}

// slotOverhead is the size of a slot with its places in the map and the order.
const slotOverhead = 256

func (s *store) get(key slotKey) any {
	element := s.slots[key]
	if element == nil {
		return nil
	}
	s.recent.MoveToFront(element)
	return element.Value.(slot).value
}

func (s *store) put(key slotKey, value any, size int) {
	if s.slots == nil {
		s.slots = map[slotKey]*lru.Element{}
	}
	s.drop(key)
	s.slots[key] = s.recent.PushFront(slot{key, value, size + slotOverhead})
	s.size += size + slotOverhead
	for s.size > s.limit {
		s.remove(s.recent.Back())
	}
}

func (s *store) drop(key slotKey) {
	if element := s.slots[key]; element != nil {
		s.remove(element)
	}
}

func (s *store) remove(element *lru.Element) {
	removed := s.recent.Remove(element).(slot)
	delete(s.slots, removed.key)
	s.size -= removed.size
}

// named returns the list with a name, or nil.
func named[T Item](s *store, name string) *list[T] {
	l, _ := s.get(slotKey{name: name}).(*list[T])
	return l
}

// latest returns the latest list of a query, or nil.
func latest[T Item](s *store, query queryKey) *list[T] {
	name, ok := s.get(slotKey{query: query}).(string)
	if !ok {
		return nil
	}
	return named[T](s, name)
}

// keep makes l the latest list of a query, and reports whether it fits. A list that does not fit displaces no other.
func keep[T Item](s *store, query queryKey, l *list[T]) bool {
	if l.size+len(l.name)+2*slotOverhead > s.limit {
		return false
	}
	s.put(slotKey{name: l.name}, l, l.size)
	s.put(slotKey{query: query}, l.name, len(l.name))
	return true
}
