package fsm

import (
	"bufio"
	"bytes"
	"fmt"
	"reflect"
	"testing"

	"tribune/impl/api"
	"tribune/impl/base/pack"
	"tribune/impl/fsm/kv"
)

// The streamed form of a state is the library's, also where entries are larger than the buffer or straddle its end.
func TestStreamedStateEqualsLibrary(t *testing.T) {
	coders := pack.New(newHandle())
	var many []*api.DirEntry
	for i := range 100 {
		many = append(many, &api.DirEntry{Key: fmt.Sprint("Entries", i), Value: make([]byte, i*i), Session: "s"[:i%2]})
	}
	for _, entries := range [][]*api.DirEntry{nil, {}, {nil}, many[:1], many} {
		s := State{KV: kv.Dump{Entries: entries, Tombstones: []kv.Tombstone{{Key: "KV", Index: 1}}, Index: 7}}
		s.Catalog.Nodes = []api.Node{{Node: "KV", Meta: map[string]string{"KV": "Entries"}}}
		want, err := coders.Encode(&s)
		if err != nil {
			t.Fatal(err)
		}
		var written bytes.Buffer
		w := bufio.NewWriter(&written)
		if err := writeState(w, s, coders); err != nil || w.Flush() != nil || !bytes.Equal(written.Bytes(), want) {
			t.Errorf("writeState() with %d entries = %.200q, %v; want %.200q", len(entries), &written, err, want)
		}
		if got, err := readState(bufio.NewReader(bytes.NewReader(want)), coders); err != nil || !reflect.DeepEqual(got, &s) {
			t.Errorf("readState() with %d entries = %+v, %v; want %+v", len(entries), got, err, s)
		}
		for cut := 0; cut < len(want); cut += 1 + len(want)/200 {
			if _, err := readState(bufio.NewReader(bytes.NewReader(want[:cut])), coders); err == nil {
				t.Errorf("readState() of %d of %d bytes succeeded, want an error", cut, len(want))
			}
		}
	}
}
