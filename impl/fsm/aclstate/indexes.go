package aclstate

import (
	"errors"

	"tribune/impl/store"
	"tribune/impl/store/feature"
)

// A List is a set of objects with an index of its own, on which blocking queries wait. Its value is its name in the
// store's index table and in snapshots. Until feature.ACLIndexes is enabled, all lists share the change index.
type List string

// The lists.
const (
	PolicyList = List(policies)
	RoleList   = List(roles)
	TokenList  = List(tokens)
	MethodList = List(methods)
	RuleList   = List(bindingRules)
	// GlobalTokenList has the tokens that other datacenters replicate.
	GlobalTokenList List = "acl-global-tokens"
)

func allLists() []List {
	return []List{PolicyList, RoleList, TokenList, MethodList, RuleList, GlobalTokenList}
}

// The other names in the store's index table.
const (
	changeIndex    = "acl" // the last change of any ACL object
	bootstrapIndex = "acl-bootstrap"
)

// Index returns the index of the last change of any of the lists, and watches them in ws.
func Index(tx *store.Txn, ws store.WatchSet, lists ...List) (uint64, error) {
	if !feature.ACLIndexes.Enabled(tx) {
		return tx.Watch(ws, changeIndex)
	}
	names := make([]string, len(lists))
	for i, l := range lists {
		names[i] = string(l)
	}
	return tx.Watch(ws, names...)
}

// SplitIndex applies the command that enables feature.ACLIndexes. Each list starts at the shared index, which
// clients may have seen, so that no index goes backwards.
func SplitIndex(tx *store.Txn, _ uint64, _ struct{}) error {
	shared, err := tx.Index(changeIndex)
	if err != nil || feature.ACLIndexes.Enabled(tx) {
		return err
	}
	return errors.Join(feature.Enable(tx, feature.ACLIndexes), raise(tx, shared, allLists()...))
}

// raise records that lists have changed at an index.
func raise(tx *store.Txn, index uint64, lists ...List) error {
	if !feature.ACLIndexes.Enabled(tx) {
		return nil
	}
	for _, l := range lists {
		if err := tx.SetIndex(string(l), index); err != nil {
			return err
		}
	}
	return nil
}

// recordChange raises the change index, and those of the lists that have a row. It replaces the former's row even if
// the number stays the same, to discard the memo of Resolve.
func (t table[Row]) recordChange(tx *store.Txn, index uint64, row *Row) error {
	lists := []List{List(t)}
	switch row := any(row).(type) {
	case *initialTokenRow:
		lists = nil
	case *Token:
		if !row.Local {
			lists = append(lists, GlobalTokenList)
		}
	}
	last, err := tx.Index(changeIndex)
	return errors.Join(err, tx.DropIndex(changeIndex), tx.SetIndex(changeIndex, max(last, index)), raise(tx, index, lists...))
}

// recordLinkChange records that a row has gained, changed or lost its name, which the links to it show.
func (t table[Row]) recordLinkChange(tx *store.Txn, index uint64) error {
	if l := List(t); l == PolicyList || l == RoleList {
		return raise(tx, index, RoleList, TokenList)
	}
	return nil
}

// exportIndexes returns the index of each list, or nil while they share one.
func exportIndexes(tx *store.Txn) (indexes map[List]uint64, err error) {
	if !feature.ACLIndexes.Enabled(tx) {
		return nil, nil
	}
	indexes = map[List]uint64{}
	for _, l := range allLists() {
		if indexes[l], err = Index(tx, nil, l); err != nil {
			return nil, err
		}
	}
	return indexes, nil
}

// importIndexes sets the indexes of a Dump.
func importIndexes(tx *store.Txn, d Dump) error {
	errs := []error{tx.SetIndex(changeIndex, d.Index), tx.SetIndex(bootstrapIndex, d.BootstrapIndex)}
	for _, l := range allLists() {
		index, ok := d.ListIndexes[l]
		if !ok { // the Dump is from an archive
			index = d.Index
		}
		errs = append(errs, raise(tx, index, l))
	}
	return errors.Join(errs...)
}
