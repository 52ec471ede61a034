// Command leader is a service on Consul. Its instances register themselves and elect a leader with a lock. The leader serves
// GET /KEY and PUT /KEY, and keeps the values in Consul; the others respond with the status 503.
//
// It has a common bug: it trusts that it leads until the lock's channel closes, and meanwhile serves reads from memory. If its
// agent hangs or is out of reach, that happens long after another instance has taken over. With -cache=false it has Consul
// check the lock in each read. With -resign it also stops leading when Consul does not confirm the lock.
package main

import (
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"

	"github.com/hashicorp/consul/api"
)

var (
	port   = flag.Int("port", 8080, "the port for clients")
	cache  = flag.Bool("cache", true, "serve reads from the leader's memory")
	resign = flag.Bool("resign", false, "stop leading when Consul does not confirm the lock in time")
)

func main() {
	flag.Parse()
	consul, err := newClient()
	if err != nil {
		log.Fatal(err)
	}
	if err := register(consul); err != nil {
		log.Fatalf("register the service: %v", err)
	}
	s := &service{consul: consul}
	go func() {
		for {
			log.Printf("not the leader: %v", s.campaign())
			time.Sleep(time.Second)
		}
	}()
	http.HandleFunc("GET /{key}", s.read)
	http.HandleFunc("PUT /{key}", s.write)
	log.Fatal(http.ListenAndServe(fmt.Sprintf(":%d", *port), nil))
}

// register adds this instance to the catalog, with a check of its port.
func register(consul *api.Client) error {
	host, err := os.Hostname()
	if err != nil {
		return err
	}
	return consul.Agent().ServiceRegister(&api.AgentServiceRegistration{
		Name:    "values",
		ID:      "values-" + host,
		Address: host,
		Port:    *port,
		Check:   &api.AgentServiceCheck{TCP: fmt.Sprintf("%s:%d", host, *port), Interval: "10s"},
	})
}
