package sim_test

import (
	"fmt"
	"io"
	"runtime"

	"github.com/hashicorp/raft"
)

// snapshots writes and reads snapshots with raft's file store, which keeps their metadata in JSON files.
func snapshots() {
	store, err := raft.NewFileSnapshotStore(".", 2, io.Discard)
	check("open the store", err)
	_, transport := raft.NewInmemTransport("")
	configuration := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a:7000"}}}
	for i := range uint64(3) {
		sink, err := store.Create(1, 10*i+5, 2, configuration, 1, transport)
		check("create", err)
		_, err = io.WriteString(sink, "state")
		check("write", err)
		check("close", sink.Close())
		runtime.GC()
	}
	list, err := store.List()
	check("list", err)
	for _, s := range list {
		fmt.Println(s.Index, s.Term, s.Size, s.Configuration, len(s.ID) > 0)
		_, content, err := store.Open(s.ID)
		check("open", err)
		if err == nil {
			b, err := io.ReadAll(content)
			fmt.Printf("%s %v\n", b, err)
			check("close", content.Close())
		}
	}
}
