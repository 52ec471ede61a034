//go:build platforms

package platforms

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"
)

// servers counts the servers of all tests, to give each its own ports. Its own loopback address would not
// do: Wine binds a UDP socket to all addresses of the interface.
var servers atomic.Int32

// The ports of a server, relative to its first.
const (
	httpPort = iota
	dnsPort
	gossipPort
	serverPort
	portsPerServer
)

// A server is an agent on loopback.
type server struct {
	*platform
	t      *testing.T
	name   string
	port   int           // the first
	dir    string        // holds its configuration, its output and the directory data
	exited chan struct{} // closed when the current process has exited
	kill   func()        // kills the current process, and waits for it
}

// newServer returns a server that is not started yet. Unless it is configured otherwise, it is a cluster of its own.
func newServer(t *testing.T, p *platform) *server {
	n := int(servers.Add(1))
	s := &server{platform: p, t: t, name: fmt.Sprint("s", n), port: 10000 + n*portsPerServer,
		dir: filepath.Join(t.TempDir(), "Program Files (x86)")}
	must(t, os.Mkdir(s.dir, 0o700))
	s.configure("base", `node_name = %q, bind_addr = "127.0.0.1", data_dir = %q
		ports { http = %d, dns = %d, serf_lan = %d, server = %d, serf_wan = -1 }
		performance { raft_multiplier = 2 }
		server = true, bootstrap_expect = 1, enable_local_script_checks = true, disable_remote_exec = false`,
		s.name, p.path(s.file("data")), s.port+httpPort, s.port+dnsPort, s.port+gossipPort, s.port+serverPort)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s (%s/%s) printed:\n%s", s.name, p.goos, p.goarch, s.log())
		}
	})
	return s
}

func (s *server) addr(port int) string { return fmt.Sprint("127.0.0.1:", s.port+port) }

func (s *server) file(name string) string { return filepath.Join(s.dir, name) }

// configure writes a configuration file. It overrides those whose names sort before its own.
func (s *server) configure(name, format string, args ...any) {
	must(s.t, os.WriteFile(s.file(name+".hcl"), fmt.Appendf(nil, format, args...), 0o600))
}

func (s *server) log() string {
	text, err := os.ReadFile(s.file("output"))
	must(s.t, err)
	return string(text)
}

// start starts the server's process, which is killed when the test ends.
func (s *server) start() {
	out, err := os.OpenFile(s.file("output"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	must(s.t, err)
	ctx, cancel := context.WithCancel(s.t.Context())
	cmd := s.command(ctx, s.binary, "agent", "-config-dir", s.path(s.dir))
	cmd.Stdout, cmd.Stderr = out, out
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		defer out.Close()
		fmt.Fprintln(out, "exited:", cmd.Run())
	}()
	s.exited = exited
	s.kill = func() {
		cancel()
		<-exited
	}
	s.t.Cleanup(s.kill)
}

// await repeats try until it succeeds with a text that contains want. Any step may need that, since a busy machine
// causes elections. The test fails if the server exits.
func (s *server) await(what, want string, try func(context.Context) (string, error)) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), hangTimeout)
	defer cancel()
	var last string
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		got, err := try(ctx)
		if err == nil && strings.Contains(got, want) {
			return
		}
		if ctx.Err() == nil || last == "" { // an interrupted attempt tells little
			last = fmt.Sprintf("%q, %v", got, err)
		}
		select {
		case <-s.exited:
			s.t.Fatalf("%s: %s: the server exited, want it to run", s.name, what)
		case <-ctx.Done():
			s.t.Fatalf("%s: %s = %s, want %q in it", s.name, what, last, want)
		case <-time.After(pause):
		}
	}
}

// request sends a request to the HTTP API. Any status but 200 is an error.
func (s *server) request(ctx context.Context, method, path, body string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+s.addr(httpPort)+"/v1/"+path, strings.NewReader(body))
	must(s.t, err)
	req.Close = true // Wine may keep a connection of a killed process open, and a request on it would hang
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("status %s", resp.Status)
	}
	return string(text), err
}

func (s *server) put(key, value string) {
	s.t.Helper()
	s.await("PUT "+key, "true", func(ctx context.Context) (string, error) {
		return s.request(ctx, "PUT", "kv/"+key, value)
	})
}

func (s *server) awaitGet(path, want string) {
	s.t.Helper()
	s.await("GET "+path, want, func(ctx context.Context) (string, error) { return s.request(ctx, "GET", path, "") })
}

func (s *server) awaitFile(name, want string) {
	s.t.Helper()
	s.await("the file "+name, want, func(context.Context) (string, error) {
		text, err := os.ReadFile(s.file(name))
		return string(text), err
	})
}

// cli runs a command of the platform's build against the server.
func (s *server) cli(ctx context.Context, stdin string, args ...string) (string, error) {
	cmd := s.command(ctx, s.binary, args...)
	cmd.Env = append(cmd.Env, "CONSUL_HTTP_ADDR="+s.addr(httpPort))
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (s *server) awaitCLI(want string, args ...string) {
	s.t.Helper()
	s.await(fmt.Sprint("tribune ", args), want, func(ctx context.Context) (string, error) {
		return s.cli(ctx, "", args...)
	})
}

// awaitDNS waits until a name resolves to the server's address, over UDP and TCP.
func (s *server) awaitDNS(name string) {
	s.t.Helper()
	for _, network := range []string{"udp", "tcp"} {
		s.await(network+" query for "+name, "A\t127.0.0.1\n", func(ctx context.Context) (string, error) {
			client := dns.Client{Net: network}
			resp, _, err := client.ExchangeContext(ctx, new(dns.Msg).SetQuestion(name, dns.TypeA), s.addr(dnsPort))
			return resp.String(), err
		})
	}
}
