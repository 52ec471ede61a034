package cli_test

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"tribune/impl/cli"
)

// pipeOf returns the name of a pipe with the content of a file, like <(cat FILE) in a shell.
func pipeOf(t *testing.T, file string) string {
	t.Helper()
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	_, err = w.Write(content)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("/dev/fd/%d", r.Fd())
}

// A firewall may forget a connection while a command waits for its input, and an agent limits the open ones.
func TestCommandReplacesItsConnection(t *testing.T) {
	agent := &fakeAgent{responses: []string{`200 [{"ID":"1","Name":"p"}]`, "200 {}"}}
	server := httptest.NewUnstartedServer(agent)
	var connections atomic.Int32
	closed := make(chan struct{}, len(agent.responses))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		switch state {
		case http.StateNew:
			connections.Add(1)
		case http.StateClosed:
			closed <- struct{}{}
		}
	}
	server.Start()
	defer server.Close()
	defer server.CloseClientConnections()
	args := []string{"acl", "policy", "read", "-name", "p", "-http-addr", server.URL}
	var out bytes.Buffer
	status := cli.Run(cli.Env{Stdout: &out, Stderr: &out}, args)
	if status != 0 || len(agent.requests) != 2 || connections.Load() != 2 {
		t.Fatalf("tribune %s: status %d after the requests %q on %d connections, want 0 after two on two\n%s",
			strings.Join(args, " "), status, agent.requests, connections.Load(), &out)
	}
	select {
	case <-closed:
	case <-time.After(time.Minute):
		t.Errorf("tribune %s has left both connections open, want the first one closed", strings.Join(args, " "))
	}
}

func TestTokenFileIsDecodedAlthoughItIsAlsoAValue(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("\ufeffsecret"), 0o600); err != nil {
		t.Fatal(err)
	}
	agent := &fakeAgent{responses: []string{"200 true"}}
	server := httptest.NewServer(agent)
	defer server.Close()
	defer server.CloseClientConnections()
	args := []string{"kv", "put", "-http-addr", server.URL, "-token-file", file, "k", "@" + file}
	var out bytes.Buffer
	status := cli.Run(cli.Env{Stdout: &out, Stderr: &out}, args)
	if status != 0 || len(agent.requests) != 1 || !strings.Contains(agent.requests[0], " as secret") {
		t.Errorf("tribune %s: status %d after the requests %q, want 0 after one with the token secret\n%s",
			strings.Join(args, " "), status, agent.requests, &out)
	}
}

func TestClientFilesMayBePipes(t *testing.T) {
	agent := &fakeAgent{responses: []string{`200 [{"ID":"1","Name":"p"}]`, "200 {}"}}
	server := httptest.NewUnstartedServer(agent)
	server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	server.StartTLS()
	defer server.Close()
	defer server.CloseClientConnections()
	cert, key := tlsFiles(t, server)
	args := []string{
		"acl", "policy", "read", "-name", "p", "-http-addr", server.URL, "-token-file", pipeOf(t, "testdata/token"),
		"-ca-file", pipeOf(t, cert), "-client-cert", pipeOf(t, cert), "-client-key", pipeOf(t, key),
	}
	var out bytes.Buffer
	status := cli.Run(cli.Env{Stdout: &out, Stderr: &out}, args)
	want := []string{"GET /v1/acl/policies as from-a-file", "GET /v1/acl/policy/1 as from-a-file"}
	if status != 0 || !slices.Equal(agent.requests, want) {
		t.Errorf("tribune %s: status %d after the requests %q, want 0 after %q\n%s",
			strings.Join(args, " "), status, agent.requests, want, &out)
	}
}
