package snapshot

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"tribune/impl/backup/archive"
)

// Usage is the total size and the number of a group of records.
type Usage struct {
	Name  string
	Sum   int // bytes
	Count int
}

// Stats is a breakdown of the size of a snapshot. The lists are sorted by size, largest first.
type Stats struct {
	Meta     archive.Meta
	ByType   []Usage
	ByPrefix []Usage
}

// Inspect measures the records of a snapshot. If depth is positive, it also groups the keys that
// begin with prefix by their first depth path segments.
func Inspect(source archive.Source, prefix string, depth int) (Stats, error) {
	types, prefixes := usages{}, usages{}
	headerSize := 0
	meta, err := Scan(source, func(r Record) error {
		if r.Type == typeHeader {
			headerSize = len(r.raw)
			return nil
		}
		size := 1 + len(r.raw)
		types.add(r.Type.String(), headerSize+size) // as in Consul, the first record includes the header
		headerSize = 0
		if r.Type != typeKV || depth <= 0 {
			return nil
		}
		var entry struct{ Key string }
		if err := r.decode(&entry); err != nil {
			return err
		}
		if strings.HasPrefix(entry.Key, prefix) {
			segments := strings.Split(entry.Key, "/")
			prefixes.add(strings.Join(segments[:min(depth, len(segments))], "/"), size)
		}
		return nil
	})
	return Stats{meta, types.sorted(), prefixes.sorted()}, err
}

type usages map[string]Usage

func (u usages) add(name string, size int) {
	u[name] = Usage{name, u[name].Sum + size, u[name].Count + 1}
}

func (u usages) sorted() []Usage {
	return slices.SortedFunc(maps.Values(u), func(a, b Usage) int {
		return cmp.Or(cmp.Compare(b.Sum, a.Sum), cmp.Compare(a.Name, b.Name))
	})
}

// MarshalJSON encodes the record as an object with its Type and Data. Times are in RFC 3339 format. KV values
// are in base64, as are strings that are not valid UTF-8 (except in a ChunkingState record).
func (r Record) MarshalJSON() ([]byte, error) {
	var data any
	if r.Type == typeChunking {
		data = &struct{ ChunkMap map[uint64]any }{} // the only map whose keys are not strings
	}
	if err := r.decode(&data); err != nil {
		return nil, err
	}
	data = mapLeaves("", data, func(key string, leaf any) any {
		s, ok := leaf.(string)
		var t time.Time
		switch {
		case !ok:
			return leaf
		case r.Type == typeKV && key == "Value":
			return []byte(s)
		case t.UnmarshalBinary([]byte(s)) == nil && t.Year() >= 0 && t.Year() <= 9999:
			return t.UTC()
		case !utf8.ValidString(s):
			return []byte(s)
		}
		return s
	})
	return json.Marshal(map[string]any{"Type": r.Type.String(), "Data": data})
}
