// Command snowflake serves IDs from github.com/bwmarrin/snowflake, which should be unique.
package main

import (
	"log"

	"github.com/bwmarrin/snowflake"

	"tribune/examples/values"
)

type store struct{ node *snowflake.Node }

// Get implements values.Store.
func (s store) Get(string) (string, error) { return s.node.Generate().String(), nil }

// Put implements values.Store. There is nothing to store.
func (s store) Put(string, string) error { return nil }

func main() {
	node, err := snowflake.NewNode(1)
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(values.Serve(store{node}))
}
