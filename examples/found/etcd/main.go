// Command etcd is a single-node etcd server, embedded in a program.
package main

import (
	"log"
	"net/url"

	"go.etcd.io/etcd/server/v3/embed"
)

func main() {
	c := embed.NewConfig()
	c.Dir, c.LogLevel = "default.etcd", "error"
	c.LCUrls = []url.URL{{Scheme: "http", Host: "0.0.0.0:2379"}}
	e, err := embed.StartEtcd(c)
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(<-e.Err())
}
