package store

import (
	"bytes"
	"strings"

	"tribune/impl/api/names"
)

// In a key, each name is in lower case and ends with nameEnd, and a zero byte within it becomes escapedZero. So
// the key of one name never begins with that of another, and keys sort as their names do. With memdb's own string
// index, a search for "db" also finds "db\x00x".
const (
	nameEnd     = "\x00\x01"
	escapedZero = "\x00\x02"
)

// Key is a memdb indexer for a fixed number of names that ignore letter case, such as a node and a service ID. It
// returns the names of a row, or none to leave the row out of the index. A prefix search matches whole leading names.
type Key func(row any) []string

// FromObject implements memdb.SingleIndexer.
func (k Key) FromObject(row any) (bool, []byte, error) {
	parts := k(row)
	if len(parts) == 0 {
		return false, nil, nil
	}
	key := make([]byte, 0, 64)
	for _, name := range parts {
		key = appendName(key, name)
	}
	return true, key, nil
}

// FromArgs implements memdb.Indexer.
func (Key) FromArgs(args ...any) ([]byte, error) {
	key := make([]byte, 0, 64)
	for _, name := range args {
		key = appendName(key, name.(string))
	}
	return key, nil
}

// PrefixFromArgs implements memdb.PrefixIndexer.
func (k Key) PrefixFromArgs(args ...any) ([]byte, error) {
	if prefix, ok := args[0].(encodedPrefix); ok {
		return prefix, nil
	}
	return k.FromArgs(args...)
}

// encodedPrefix is an argument of a prefix search that is already in the form of a key.
type encodedPrefix []byte

func appendName(key []byte, name string) []byte {
	return append(append(key, strings.ReplaceAll(names.Fold(name), "\x00", escapedZero)...), nameEnd...)
}

// NameKey is a Key of one name, whose beginning suffices for a prefix search.
type NameKey struct{ Key }

// ByName returns the indexer for a name in rows of type *Row. Rows in which it is empty are left out.
func ByName[Row any](name func(*Row) string) NameKey {
	return NameKey{func(row any) []string {
		if n := name(row.(*Row)); n != "" {
			return []string{n}
		}
		return nil
	}}
}

// PrefixFromArgs implements memdb.PrefixIndexer.
func (k NameKey) PrefixFromArgs(args ...any) ([]byte, error) {
	key, err := k.Key.PrefixFromArgs(args...)
	return bytes.TrimSuffix(key, []byte(nameEnd)), err
}
