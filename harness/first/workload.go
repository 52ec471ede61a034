package first

import (
	"fmt"
	"slices"
	"strings"
)

// Workload selects the clients of a test.
type Workload string

// The workloads. The zero value selects one by the source.
const (
	Routes  Workload = "routes"  // requests to all HTTP routes, checked by harness.LostWrites
	HTTP    Workload = "http"    // harness.HTTP
	Redis   Workload = "redis"   // harness.Redis
	Library Workload = "library" // harness.Library
)

// WorkloadUsage describes Options.Workload for the help of a command.
const WorkloadUsage = "`KIND` of clients: http, redis or library for a key/value store, routes for any HTTP service " +
	"(default: chosen by the source)"

// String implements flag.Value.
func (w *Workload) String() string { return string(*w) }

// Set implements flag.Value.
func (w *Workload) Set(name string) error {
	if !slices.Contains([]Workload{Routes, HTTP, Redis, Library}, Workload(name)) {
		return fmt.Errorf("unknown workload %q: use %s, %s, %s or %s", name, HTTP, Redis, Library, Routes)
	}
	*w = Workload(name)
	return nil
}

// workload guesses the workload of a program in a module.
func (p Program) workload(m module) Workload {
	put, found := p.keyRoute()
	switch {
	case p.Port == "6379" || slices.Contains(m.Require, requirement{"github.com/tidwall/redcon"}):
		return Redis
	case found && put.Method == "PUT" && len(p.fields) == 0: // otherwise the body may be a document, or be appended
		return HTTP
	}
	return Routes
}

// keyRoute returns a write to a path that ends with a parameter, and that can be read too. It prefers PUT.
func (p Program) keyRoute() (put Request, found bool) {
	sent, _ := p.splitRequests()
	for _, r := range sent {
		if r.Writes() && strings.HasSuffix(r.Path, "/"+paramValue) && slices.Contains(sent, Request{"GET", r.Path}) &&
			put.Method != "PUT" {
			put, found = r, true
		}
	}
	return put, found
}

// httpRequests are the fields of a harness.HTTP.
type httpRequests struct{ Get, Put, Delete string }

// httpRequests returns the requests for the program's key route, or else the defaults of harness.HTTP.
func (p Program) httpRequests() httpRequests {
	put, found := p.keyRoute()
	if !found {
		put = Request{"PUT", "/" + paramValue}
	}
	path := strings.TrimSuffix(put.Path, paramValue) + "{key}"
	r := httpRequests{Get: "GET " + path, Put: put.Method + " " + path + " {value}"}
	if slices.Contains(p.Requests, Request{"DELETE", put.Path}) {
		r.Delete = "DELETE " + path
	}
	return r
}
