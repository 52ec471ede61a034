// Command nats embeds a server of a NATS cluster with JetStream.
package main

import (
	"flag"
	"log"
	"net/url"
	"strings"

	"github.com/nats-io/nats-server/v2/server"
)

var (
	name  = flag.String("name", "", "name of this server")
	peers = flag.String("peers", "", "names of all servers, separated by commas")
)

func main() {
	flag.Parse()
	o := &server.Options{
		ServerName: *name, Host: "0.0.0.0", Port: 4222, JetStream: true, StoreDir: ".", SyncAlways: true, NoSigs: true,
		Cluster: server.ClusterOpts{Name: "cluster", Host: "0.0.0.0", Port: 6222},
	}
	for peer := range strings.SplitSeq(*peers, ",") {
		o.Routes = append(o.Routes, &url.URL{Scheme: "nats", Host: peer + ":6222"})
	}
	s, err := server.NewServer(o)
	if err != nil {
		log.Fatal(err)
	}
	s.SetLoggerV2(errorLogger{}, false, false, false)
	s.Start()
	s.WaitForShutdown()
}

// errorLogger logs errors only.
type errorLogger struct{}

func (errorLogger) Noticef(string, ...any)            {}
func (errorLogger) Debugf(string, ...any)             {}
func (errorLogger) Tracef(string, ...any)             {}
func (errorLogger) Warnf(string, ...any)              {}
func (errorLogger) Errorf(format string, args ...any) { log.Printf("error: "+format, args...) }
func (errorLogger) Fatalf(format string, args ...any) { log.Fatalf(format, args...) }
