package main

import (
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
)

// A server stands in for a server of the user's. It refuses all requests, and remembers that they came.
type server struct {
	variable string // the environment variable that has its address
	listener net.Listener
	http     http.Server
	serving  sync.WaitGroup

	connections  atomic.Int64
	firstRequest atomic.Pointer[string]
}

// listen starts the server for a variable on a free port.
func listen(variable string) (*server, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("listen for %s: %w", variable, err)
	}
	s := &server{variable: variable, listener: listener}
	s.http.Handler = s
	// Count connections, not requests: a client that speaks TLS never gets as far as a request.
	s.http.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			s.connections.Add(1)
		}
	}
	s.serving.Go(func() { _ = s.http.Serve(listener) }) // returns when stop closes the server
	return s, nil
}

func (s *server) address() string { return s.listener.Addr().String() }

func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	request := r.Method + " " + r.RequestURI
	s.firstRequest.CompareAndSwap(nil, &request)
	http.Error(w, "this is the user's "+s.variable+", which tests must not contact", http.StatusForbidden)
}

// stop stops the server. It returns an error if anyone has connected to it.
func (s *server) stop() error {
	_ = s.http.Close() // a connection that fails to close has been counted
	s.serving.Wait()
	connections := s.connections.Load()
	if connections == 0 {
		return nil
	}
	request := "none"
	if first := s.firstRequest.Load(); first != nil {
		request = *first
	}
	return fmt.Errorf("connections to %s: %d, first request: %s; %s", s.variable, connections, request, advice)
}
