package replicas

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"strings"

	"tribune/impl/api"
	"tribune/impl/fsm"
)

// chunkSize is the number of KV entries with a common hash.
const chunkSize = 512

// A Digest holds the hashes of a state. Servers of different releases compare it, so a release that computes
// another digest for the same state must rename the requests.
type Digest struct {
	Tables map[string]string // by the field of fsm.State, in lower case; empty ones are left out
	Chunks []string          // of the KV entries, in the order of their keys
}

// A Row is the hash of a KV entry.
type Row struct{ Key, Hash string }

// digestOf hashes a state. It stops early if ctx ends.
func digestOf(ctx context.Context, s fsm.State) (Digest, error) {
	d := Digest{Tables: map[string]string{}}
	h := newHasher()
	for chunk := range slices.Chunk(s.KV.Entries, chunkSize) {
		if err := ctx.Err(); err != nil {
			return Digest{}, err
		}
		d.Chunks = append(d.Chunks, h.sum(chunk))
	}
	s.KV.Entries = nil // the chunks stand for them
	for field, table := range reflect.ValueOf(s).Fields() {
		sum := h.sum(table.Interface())
		if field.Name == "KV" {
			sum = h.sum(struct{ Chunks, Rest string }{h.sum(d.Chunks), sum})
		}
		if sum != "" {
			d.Tables[strings.ToLower(field.Name)] = sum
		}
	}
	return d, h.err
}

// rowsOf returns the result of Replica.Rows.
func rowsOf(entries []*api.DirEntry, chunk int, mayRead func(key string) bool) (rows []Row) {
	if chunk < 0 || chunk > len(entries)/chunkSize {
		return nil
	}
	h := newHasher()
	for _, e := range entries[chunk*chunkSize:] {
		if len(rows) == chunkSize {
			break
		}
		if mayRead(e.Key) {
			rows = append(rows, Row{e.Key, h.sum(e)})
		}
	}
	return rows
}

// differingTables returns the sorted names of the tables in which d and other differ.
func (d Digest) differingTables(other Digest) []string {
	all := slices.AppendSeq(slices.Collect(maps.Keys(d.Tables)), maps.Keys(other.Tables))
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(name string) bool { return d.Tables[name] == other.Tables[name] })
}
