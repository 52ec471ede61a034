package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/cmd/internal/campaignflags"
)

// buildNATSServer returns the path of nats-server. It runs once, since a second build would still write the program
// while a test starts it.
var buildNATSServer = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("go", "tool", "-n", "nats-server").Output()
})

// startNATSServer starts nats-server, in the version that go.mod names, with a configuration.
func startNATSServer(t testing.TB, config string) *process {
	t.Helper()
	program, err := buildNATSServer()
	if err != nil {
		t.Fatalf("build nats-server: %v", err)
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "nats.conf")
	if err := os.WriteFile(file, fmt.Appendf(nil, "%s\njetstream {store_dir: %q}\n", config, dir), 0o644); err != nil {
		t.Fatal(err)
	}
	return startProcess(t, exec.Command(strings.TrimSpace(string(program)), "-c", file))
}

const clientAddressPattern = `Listening for client connections on (\S+)`

// startCluster starts three NATS servers, and returns them by name, and their URLs separated by commas.
func startCluster(t testing.TB) (servers map[string]*process, urls string) {
	t.Helper()
	// The servers choose their ports, which avoids races for free ports. JetStream requires a route, and the
	// first server has no peer yet, so its route points at a port that this test holds.
	placeholder, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = placeholder.Close() })
	servers = map[string]*process{}
	var clients, routes []string
	for _, name := range []string{"n1", "n2", "n3"} {
		peers := strings.Join(routes, ",")
		if peers == "" {
			peers = fmt.Sprintf(`"nats://%s"`, placeholder.Addr())
		}
		s := startNATSServer(t, fmt.Sprintf(`server_name: %s, listen: "127.0.0.1:-1"
			cluster {name: test, listen: "127.0.0.1:-1", routes: [%s]}`, name, peers))
		servers[name] = s
		clients = append(clients, "nats://"+s.await(clientAddressPattern))
		routes = append(routes, fmt.Sprintf(`"nats://%s"`, s.await(`Listening for route connections on (\S+)`)))
	}
	return servers, strings.Join(clients, ",")
}

// queueLeader waits until the campaign's task queue has a leader and two followers, and returns the leader's name.
func queueLeader(t *testing.T, urls string) (name string) {
	t.Helper()
	s, err := connect(campaignflags.Options{Name: "fake-test", URL: urls}, newConsole(io.Discard, io.Discard))
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	must(t, func(ctx context.Context) error {
		if err := s.open(ctx); err != nil {
			return err
		}
		cluster := s.tasks.CachedInfo().Cluster
		if name = cluster.Leader; name == "" || len(cluster.Replicas) != 2 {
			return fmt.Errorf("cluster of the task stream = %+v, want a leader and two followers", cluster)
		}
		return nil
	})
	return name
}

// TestClusterSurvivesKills kills workers, coordinators and the NATS server that leads the task queue, while
// cases are running and results are in flight.
func TestClusterSurvivesKills(t *testing.T) {
	t.Parallel()
	servers, urls := startCluster(t)
	f := fake{t.TempDir()}
	coordinatorOptions := "-cases 1000 -parallel 0 -lease 2s -junit junit.xml -url " + urls
	workerOptions := "-join -parallel 4 -url " + urls

	f.set("limit", "100")
	first, second := f.start(t, "a", workerOptions), f.start(t, "a", workerOptions)
	first.await("waiting for a coordinator")
	coordinator := f.start(t, "a", coordinatorOptions)
	f.awaitBlocked(first)
	f.awaitBlocked(second)
	first.kill() // it dies with unacknowledged cases

	// runUpTo lets cases run up to a limit, and returns once some of them are recorded.
	runUpTo := func(limit int) {
		s, err := connect(campaignflags.Options{Name: "fake-test", URL: urls}, newConsole(io.Discard, io.Discard))
		if err != nil {
			t.Fatal(err)
		}
		defer s.close()
		must(t, s.open)
		previousLimit := f.limit()
		f.set("limit", fmt.Sprint(limit))
		eventually(t, "results", func() bool {
			saved, _, _ := get[state](t.Context(), s, stateKey)
			return saved.Cases > previousLimit
		})
	}
	third := f.start(t, "a", workerOptions)
	runUpTo(400)
	coordinator.kill()

	coordinator = f.start(t, "a", coordinatorOptions)
	coordinator.await(`continuing after \d+ cases`)
	leader := queueLeader(t, urls)
	runUpTo(800)
	servers[leader].kill()
	second.kill()

	runUpTo(900)
	coordinator.kill() // the next coordinator must start although one NATS server is down
	f.set("limit", "1000")
	f.wantComplete(f.start(t, "a", coordinatorOptions), 1000)
	third.wantExit(exitOK, "this worker ran")
}

func TestCredentialsAndTLS(t *testing.T) {
	t.Parallel()
	f := fake{t.TempDir()}
	cert, key := writeCertificate(t, f.dir)
	address := startNATSServer(t, fmt.Sprintf(`listen: "127.0.0.1:-1"
		tls {cert_file: %q, key_file: %q, ca_file: %[1]q, verify: true, timeout: 60}
		authorization {user: me, password: secret, timeout: 60}`, cert, key)).await(clientAddressPattern)
	tls := fmt.Sprintf("-tls-ca %s -tls-cert %[1]s -tls-key %s", cert, key)
	url := " -url tls://me:secret@" + address

	f.start(t, "a", url).wantExit(exitInput, "connect to NATS: .*certificate")
	f.start(t, "a", tls+" -url tls://me:wrong@"+address).wantExit(exitInput, "(?i)authorization violation")
	f.start(t, "a", tls+url+" -creds none.creds").wantExit(exitInput, "none.creds")
	f.start(t, "a", tls+url+" -replicas 3").wantExit(exitFailed, "replicas > 1 not supported")
	p := f.start(t, "a", tls+url+" -cases 20 -junit junit.xml")
	f.wantComplete(p, 20)
	if strings.Contains(p.String(), "secret") {
		t.Errorf("the command printed\n%s\nwant no occurrence of the password \"secret\"", p)
	}
}

// writeCertificate writes a self-signed certificate for servers and clients on 127.0.0.1, and its key.
func writeCertificate(t *testing.T, dir string) (certFile, keyFile string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{NotAfter: time.Now().Add(24 * time.Hour), IPAddresses: []net.IP{{127, 0, 0, 1}},
		IsCA: true, BasicConstraintsValid: true}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	keyDER, keyErr := x509.MarshalPKCS8PrivateKey(key)
	certFile, keyFile = filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	if err := errors.Join(err, keyErr,
		os.WriteFile(certFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), 0o644),
		os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	return certFile, keyFile
}
