//go:build interop

package interop

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// patroniConfig configures a PostgreSQL server managed by Patroni.
const patroniConfig = `scope: books
name: %[1]s
restapi: {listen: "127.0.0.1:%[2]d", connect_address: "127.0.0.1:%[2]d"}
consul: {host: "127.0.0.1:%[4]d", register_service: true%[7]s}
bootstrap:
  dcs: {ttl: 20, loop_wait: 2, retry_timeout: 4}
  initdb: [{encoding: UTF8}, {locale: C}]
  pg_hba: ["host all all 127.0.0.1/32 md5", "host replication all 127.0.0.1/32 md5"]
postgresql:
  listen: "127.0.0.1:%[3]d"
  connect_address: "127.0.0.1:%[3]d"
  data_dir: %[5]s/data
  bin_dir: %[6]s
  pgpass: %[5]s/pgpass
  parameters: {unix_socket_directories: %[5]s, shared_buffers: 16MB}
  authentication:
    superuser: {username: postgres, password: a}
    replication: {username: replicator, password: b}
`

const patroniTLSConfig = `, scheme: https, verify: true, token: "$CONSUL_HTTP_TOKEN", ` +
	`cacert: "$CONSUL_CACERT", cert: "$CONSUL_CLIENT_CERT", key: "$CONSUL_CLIENT_KEY"`

func TestPatroniFailsOver(t *testing.T) {
	program := requireProgram(t, "patroni", "patroni")
	binDirs, err := filepath.Glob("/usr/lib/postgresql/*/bin")
	must(t, err)
	owner, err := user.Lookup("postgres")
	if err != nil || len(binDirs) == 0 || os.Getuid() != 0 {
		t.Skip("needs PostgreSQL, and root to switch to its user: apt-get install postgresql, or run `make interop` " +
			"as root in a container")
	}
	uid, err := strconv.Atoi(owner.Uid)
	must(t, err)
	c := startCluster(t, "", "")
	startDatabase := func(name string, a *agent) *process {
		root := t.TempDir()
		dir := filepath.Join(root, name)
		ports := freePorts(t, 2)
		must(t, os.Chmod(filepath.Dir(root), 0o755)) // PostgreSQL's user needs access
		must(t, os.Mkdir(dir, 0o700))
		must(t, os.Chown(dir, uid, -1))
		file := filepath.Join(dir, "patroni.yaml")
		must(t, os.WriteFile(file, fmt.Appendf(nil, patroniConfig, name, ports[0], ports[1], a.http, dir,
			binDirs[len(binDirs)-1], ifSecure(patroniTLSConfig)), 0o644))
		p := start(t, "setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", program, file)
		t.Cleanup(func() { stopPatroni(p) })
		return p
	}
	awaitLeader := func(name string) {
		t.Helper()
		eventually(t, name+" holds the leader key and is registered as master", func() error {
			key, _, err := c.server.KV().Get("service/books/leader", nil)
			if err != nil || key == nil || string(key.Value) != name || key.Session == "" {
				return fmt.Errorf("Get(service/books/leader) = %+v, %v; want the value %q with a session", key, err, name)
			}
			found, _, err := c.server.Health().Service("books", "master", true, nil)
			if err != nil || len(found) != 1 || found[0].Service.ID != "books/"+name {
				return fmt.Errorf("Service(books, master) = %d instances, %v; want only the leader", len(found), err)
			}
			return nil
		})
	}
	first := startDatabase("one", c.client)
	awaitLeader("one")
	startDatabase("two", c.server)
	eventually(t, "the replica is running", func() error {
		member, _, err := c.server.KV().Get("service/books/members/two", nil)
		if err != nil || member == nil || !strings.Contains(string(member.Value), `"state":"running"`) {
			return fmt.Errorf("Get(service/books/members/two) = %+v, %v; want the state running", member, err)
		}
		return nil
	})
	stopPatroni(first)
	awaitLeader("two")
}

// stopPatroni makes Patroni shut down with its database, which would outlive it otherwise.
func stopPatroni(p *process) {
	_ = p.cmd.Process.Signal(syscall.SIGTERM) // it may have exited already
	<-p.done
}
