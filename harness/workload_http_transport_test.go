package harness

import (
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"tribune/linearizability"
)

// A reply is what a scripted server does with one request.
type reply struct {
	text   string
	closes bool // the connection, after the text
	hangs  bool // until the client cancels the request
	early  bool // it does not read the body of the request
}

const okReply = "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nv"

// converse sends requests to a server that follows a script, and returns their outcomes and the number of connections.
func converse(t *testing.T, script []reply, method, body string) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	replies := make(chan reply, len(script))
	for _, r := range script {
		replies <- r
	}
	close(replies)
	var servers sync.WaitGroup
	var connections int
	servers.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			connections++
			context.AfterFunc(ctx, func() { _ = conn.Close() })
			servers.Go(func() { followScript(conn, replies, cancel) })
		}
	})
	var transport directTransport
	var outcomes []string
	for len(replies) > 0 {
		request, _ := http.NewRequestWithContext(ctx, method, "http://"+l.Addr().String(), strings.NewReader(body)) // it is valid
		response, err := transport.RoundTrip(request)
		if err != nil {
			outcomes = append(outcomes, err.Error())
			continue
		}
		content, err := io.ReadAll(response.Body)
		if err := errors.Join(err, response.Body.Close()); err != nil {
			outcomes = append(outcomes, err.Error())
			continue
		}
		outcomes = append(outcomes, fmt.Sprintf("%d %s", response.StatusCode, content))
	}
	_ = l.Close() // ends Accept
	cancel()
	servers.Wait()
	return fmt.Sprintf("%s; connections: %d", strings.Join(outcomes, "; "), connections)
}

func followScript(conn net.Conn, replies <-chan reply, cancel func()) {
	for in := bufio.NewReader(conn); ; {
		request, err := http.ReadRequest(in)
		if err != nil {
			return
		}
		r := <-replies
		if !r.early {
			_, _ = io.Copy(io.Discard, request.Body) // the client notices an error
		}
		_, _ = io.WriteString(conn, r.text) // likewise
		switch {
		case r.hangs:
			cancel()
			return
		case r.closes:
			_ = conn.Close()
			return
		case r.early:
			return
		}
	}
}

// The outcomes are those of an http.Transport, on whose wording an Accept may rely.
func TestDirectTransport(t *testing.T) {
	const (
		chunks = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nv\r\n0\r\n\r\n"
		broken = "net/http: HTTP/1.x transport connection broken: "
	)
	ok, closes := reply{text: okReply}, reply{closes: true}
	for _, test := range []struct {
		name, method, body string
		script             []reply
		want               string
	}{
		{"reuse", "PUT", "v", []reply{ok, ok}, "200 v; 200 v; connections: 1"},
		{"chunks", "GET", "", []reply{{text: chunks}, ok}, "200 v; 200 v; connections: 1"},
		{"no content", "PUT", "v", []reply{{text: "HTTP/1.1 204 No Content\r\n\r\n"}, ok}, "204 ; 200 v; connections: 1"},
		{"an interim response", "PUT", "v", []reply{{text: "HTTP/1.1 103 Early Hints\r\n\r\n" + okReply}}, "200 v; connections: 1"},
		{"a body up to the end", "PUT", "v", []reply{{text: "HTTP/1.0 200 OK\r\n\r\nv", closes: true}, ok}, "200 v; 200 v; connections: 2"},
		{"a GET is repeated", "GET", "", []reply{ok, closes, ok}, "200 v; 200 v; connections: 2"},
		{"but not on a new connection", "GET", "", []reply{closes, ok}, "EOF; 200 v; connections: 2"},
		{"a PUT is not repeated", "PUT", "v", []reply{ok, closes, ok}, "200 v; EOF; 200 v; connections: 2"},
		{"a truncated header", "GET", "", []reply{ok, {text: okReply[:17], closes: true}}, "200 v; " + broken + "unexpected EOF; connections: 1"},
		{"a truncated body", "GET", "", []reply{{text: okReply[:len(okReply)-1], closes: true}, ok}, "unexpected EOF; 200 v; connections: 2"},
		{"another protocol", "GET", "", []reply{{text: "-ERR\r\n"}}, broken + `malformed HTTP response "-ERR"; connections: 1`},
		{"the end of the context", "GET", "", []reply{{hangs: true}}, "context canceled; connections: 1"},
		{"an early response", "PUT", strings.Repeat("v", 32<<20), []reply{{text: okReply, early: true}}, "200 v; connections: 1"},
	} {
		if got := converse(t, test.script, test.method, test.body); got != test.want {
			t.Errorf("%s: RoundTrip() gives %q, want %q", test.name, got, test.want)
		}
	}
}

func TestClosedIdleConnectionIsNotUsed(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	h, c := HTTP{Port: server.Listener.Addr().(*net.TCPAddr).Port}, &Client{At: "127.0.0.1"}
	for i := range 2 {
		if err := h.Do(t.Context(), c, &linearizability.Op{Kind: linearizability.Put, Key: "k", Value: "v"}); err != nil {
			t.Fatalf("Do() number %d = %v, want nil", i+1, err)
		}
		server.CloseClientConnections()
		_, _ = c.transport.idle[0].Read(make([]byte, 1)) // waits for the end of the connection
	}
}

func TestCompressedResponseIsRead(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Encoding", r.Header.Get("Accept-Encoding"))
		compressor := gzip.NewWriter(w)
		_, _ = io.WriteString(compressor, "v") // the client notices an error
		_ = compressor.Close()
	}))
	defer server.Close()
	o := linearizability.Op{Kind: linearizability.Get, Key: "k"}
	err := HTTP{Port: server.Listener.Addr().(*net.TCPAddr).Port}.Do(t.Context(), &Client{At: "127.0.0.1"}, &o)
	if got, want := outcome(o, err), "found v"; got != want {
		t.Errorf("Do() of a compressed value: %q, %v; want %q", got, err, want)
	}
}
