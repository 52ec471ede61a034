//go:build platforms

package platforms

import (
	"fmt"
	"testing"
)

func TestARM64(t *testing.T) { testCluster(t, qemu(t)) }

// testCluster tests a cluster of one server of this machine and two of another platform.
func testCluster(t *testing.T, p *platform) {
	linux, a, b := newServer(t, native(t)), newServer(t, p), newServer(t, p)
	all := []*server{linux, a, b}
	for _, s := range all {
		s.configure("cluster", `bootstrap_expect = 3, retry_join = [%q, %q, %q], retry_interval = "1s"
			autopilot { cleanup_dead_servers = false }`, linux.addr(gossipPort), a.addr(gossipPort), b.addr(gossipPort))
		s.start()
	}
	a.awaitGet("agent/self", fmt.Sprintf(`"os":%q`, p.goos))
	a.awaitGet("agent/self", fmt.Sprintf(`"arch":%q`, p.goarch))

	t.Log("keys")
	for _, writer := range all {
		writer.awaitCLI("Success", "kv", "put", "key", "from "+writer.name)
		for _, reader := range all {
			reader.awaitGet("kv/key?raw&stale", "from "+writer.name)
		}
	}

	t.Log("a lock")
	for _, s := range []*server{a, b} { // b gets it only if a has released it
		s.awaitCLI("held=true", "lock", "job", "echo held="+p.variable("CONSUL_LOCK_HELD"))
	}

	t.Log("a reload, a script check and DNS")
	for status, want := range []string{"passing", "warning"} {
		a.configure("service", `service { name = "web", check { args = [%q, %q, "echo probed&& exit %d"], interval = "5s" } }`,
			p.shell[0], p.shell[1], status)
		a.awaitCLI("reload triggered", "reload")
		linux.awaitGet("health/state/"+want, `"Output":"probed`)
	}
	a.awaitDNS("web.service.consul.")

	t.Log("a snapshot")
	linux.put("key", "saved")
	a.awaitCLI("Saved", "snapshot", "save", p.path(a.file("backup.snap")))
	linux.put("key", "overwritten")
	b.awaitCLI("Restored", "snapshot", "restore", p.path(a.file("backup.snap")))
	for _, s := range all {
		s.awaitGet("kv/key?raw&stale", "saved")
	}

	t.Log("a restart after a kill")
	a.put("last", "acknowledged")
	for _, s := range all {
		s.kill()
	}
	a.start() // without the Linux server, so that the data and the leader are the other platform's
	b.start()
	a.awaitGet("kv/key?raw&consistent", "saved")
	b.awaitGet("kv/last?raw&consistent", "acknowledged")
	b.put("key", "restarted")
	linux.start()
	linux.awaitGet("kv/key?raw&stale", "restarted")
}
