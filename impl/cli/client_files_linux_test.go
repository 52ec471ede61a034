package cli_test

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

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
