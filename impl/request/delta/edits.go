package delta

import (
	"errors"
	"fmt"

	"tribune/impl/api"
	"tribune/impl/base/memory"
)

// An entry is an item of a kept list. It never changes, so successive lists share it.
type entry[T Item] struct {
	item *T
	size int             // of the entry, and of all that it refers to
	json *api.CachedJSON // nil on a server
}

// entryOverhead is the size of an entry apart from its item, with its place in a list and its empty cache.
const entryOverhead = 48

// entryOfRow returns an entry for an item that has an allocation of its own, and never changes.
func entryOfRow[T Item](item *T) *entry[T] {
	return &entry[T]{item: item, size: memory.Size(item) + entryOverhead}
}

// entryOfCopy returns an entry for an element of a slice. A pointer to the element would hold on to the whole slice.
func entryOfCopy[T Item](item *T) *entry[T] {
	own := new(*item)
	if instance, ok := any(own).(*api.CheckServiceNode); ok {
		instance.JSON = nil // the size does not include it
	}
	return entryOfRow(own)
}

// diff returns the edits that turn base into items, and the items that the edits add. The IDs of items must be unique.
func diff[T Item](base []*entry[T], items []*T) (edits []api.ListEdit, added []*T) {
	positions := locator[T]{base: base}
	for _, item := range items {
		at, unchanged := positions.find(item)
		if len(edits) == 0 || unchanged && !continues(edits[len(edits)-1], at) {
			edits = append(edits, api.ListEdit{From: at})
		}
		last := &edits[len(edits)-1]
		if unchanged {
			last.Keep++
		} else {
			last.Add++
			added = append(added, item)
		}
	}
	return edits, added
}

// continues reports whether e can also keep the item of the base at an index.
func continues(e api.ListEdit, at int) bool { return e.Add == 0 && e.From+e.Keep == at }

// A locator finds the items of a list in its base. It is fastest if they come in the same order.
type locator[T Item] struct {
	base []*entry[T]
	next int            // index after that of the last item that was found
	byID map[itemID]int // built when first needed
}

// find returns the index of the item of the base with the same ID, or else 0, and reports whether the items are equal.
func (l *locator[T]) find(item *T) (at int, unchanged bool) {
	at = l.next
	if at == len(l.base) || !sameID(l.base[at].item, item) {
		var found bool
		if at, found = l.index()[idOf(item)]; !found {
			return 0, false
		}
	}
	l.next = at + 1
	return at, equal(l.base[at].item, item)
}

func (l *locator[T]) index() map[itemID]int {
	if l.byID == nil {
		l.byID = make(map[itemID]int, len(l.base))
		for i, e := range l.base {
			l.byID[idOf(e.item)] = i
		}
	}
	return l.byID
}

// apply returns the list that edits produce from a base and the added items.
func apply[T Item](base []*entry[T], edits []api.ListEdit, added []*entry[T]) ([]*entry[T], error) {
	length, err := checkEdits(edits, len(base), len(added))
	if err != nil {
		return nil, err
	}
	list := make([]*entry[T], 0, length)
	for _, e := range edits {
		list = append(list, base[e.From:e.From+e.Keep]...)
		list = append(list, added[:e.Add]...)
		added = added[e.Add:]
	}
	return list, nil
}

// checkEdits returns the length of the list that edits produce from the given numbers of items. They may keep no more
// items than the base has, so a short message cannot produce a huge list.
func checkEdits(edits []api.ListEdit, inBase, added int) (length int, err error) {
	toKeep, toAdd := inBase, added
	for _, e := range edits {
		withinBase := e.From >= 0 && e.Keep >= 0 && e.Keep <= inBase-e.From
		if !withinBase || e.Keep > toKeep || e.Add < 0 || e.Add > toAdd {
			return 0, fmt.Errorf("the edit %+v does not fit a base of %d items and %d added ones", e, inBase, added)
		}
		toKeep -= e.Keep
		toAdd -= e.Add
	}
	if toAdd > 0 {
		return 0, errors.New("the edits do not use all added items")
	}
	return inBase - toKeep + added, nil
}
