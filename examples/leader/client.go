package main

import (
	"net/http"
	"time"

	"github.com/hashicorp/consul/api"
)

// newClient returns a client of the agent at CONSUL_HTTP_ADDR.
func newClient() (*api.Client, error) {
	config := api.DefaultConfig()
	limited := config.Transport.Clone()
	limited.ResponseHeaderTimeout = api.DefaultLockWaitTime + 5*time.Second
	config.HttpClient = &http.Client{Transport: transport{limited: limited, unlimited: config.Transport}}
	return api.NewClient(config)
}

// transport gives requests a timeout, which Consul's client lacks. Otherwise a connection that a firewall has dropped
// could keep an instance out of the election for a quarter of an hour.
type transport struct{ limited, unlimited http.RoundTripper }

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	query := r.URL.Query()
	if query.Has("index") && !query.Has("wait") { // such a blocking query may take minutes; a held lock is watched with one
		return t.unlimited.RoundTrip(r)
	}
	return t.limited.RoundTrip(r)
}
