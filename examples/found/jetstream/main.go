// Command jetstream is a NATS server, embedded in a program. It reads nats.conf.
package main

import (
	"log"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

func main() {
	options, err := server.ProcessConfigFile("nats.conf")
	if err != nil {
		log.Fatal(err)
	}
	s, err := server.NewServer(options)
	if err != nil {
		log.Fatal(err)
	}
	s.ConfigureLogger()
	s.Start()
	// After a write error the server disables JetStream until its next start. A liveness probe would restart it.
	for s.JetStreamEnabled() {
		time.Sleep(time.Second)
	}
	s.Shutdown()
	s.WaitForShutdown()
}
