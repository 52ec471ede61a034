// Command etcd-cluster is a member of a cluster of three etcd servers, embedded in a program. It reads etcd.yaml.
package main

import (
	"log"

	"go.etcd.io/etcd/server/v3/embed"
)

func main() {
	c, err := embed.ConfigFromFile("etcd.yaml")
	if err != nil {
		log.Fatal(err)
	}
	c.SnapshotCatchUpEntries = 10 // the file of v3.5 has no key for it
	e, err := embed.StartEtcd(c)
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(<-e.Err())
}
