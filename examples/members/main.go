// Command members joins a memberlist cluster and serves the names of its members over HTTP.
package main

import (
	"flag"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
)

var (
	name  = flag.String("name", "", "name of this member")
	peers = flag.String("peers", "", "names of all members, separated by commas")
)

func main() {
	flag.Parse()
	c := memberlist.DefaultLANConfig()
	c.Name = *name
	c.LogOutput = io.Discard
	addrs, err := net.LookupHost(*name)
	if err != nil {
		log.Fatal(err)
	}
	c.BindAddr = addrs[0]
	m, err := memberlist.Create(c)
	if err != nil {
		log.Fatal(err)
	}
	go func() {
		for ; ; time.Sleep(5 * time.Second) {
			_, _ = m.Join(strings.Split(*peers, ",")) // the next iteration retries
		}
	}()
	http.HandleFunc("GET /members", func(w http.ResponseWriter, _ *http.Request) {
		var names []string
		for _, x := range m.Members() {
			names = append(names, x.Name)
		}
		slices.Sort(names)
		_, _ = io.WriteString(w, strings.Join(names, ",")) // a write error means that the client is gone
	})
	log.Fatal(http.ListenAndServe(":8080", nil))
}
