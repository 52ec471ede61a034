package agent_test

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"
	"github.com/miekg/dns"

	"tribune/harness/lab"
	"tribune/impl/agent"
	"tribune/impl/config"
	"tribune/impl/host"
)

// writeEtcFile writes a file in /etc on the machine's disk.
func (m machine) writeEtcFile(name, text string) {
	m.Helper()
	m.labMachine.Enter() // so that config.Load reads this machine's disk
	if err := host.MakeDir(m.FS(), "/etc", 0o755); err != nil {
		m.Fatal(err)
	}
	if err := host.ReplaceFile(m.FS(), name, []byte(text)); err != nil {
		m.Fatal(err)
	}
}

// startFrom starts a single server from a configuration file, as the command line does. Its log is
// discarded unless a handler is given.
func (m machine) startFrom(name string, log ...slog.Handler) *agent.Agent {
	m.Helper()
	c, err := config.Load([]string{"-server", "-bootstrap-expect", "1", "-data-dir", "/data",
		"-config-file", name})
	if err != nil {
		m.Fatal(err)
	}
	a, err := m.tryStartWith(c, append(log, slog.DiscardHandler)[0])
	if err != nil {
		m.Fatal(err)
	}
	return a
}

func TestReloadDefinitions(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		m.writeEtcFile("/etc/a.hcl", "service { name = \"web\"\n port = 80\n check { id = \"alive\"\n ttl = \"1h\" } }\n"+
			"service { name = \"old\" }")
		a := m.startFrom("/etc/a.hcl")
		m.waitReady(a)
		c := m.client(a)
		w.must(c.Agent().UpdateTTL("alive", "fine", "pass"))
		w.awaitHealth(time.Minute, c, "old", "m1=passing")
		w.awaitHealth(time.Minute, c, "web", "m1=passing")

		m.writeEtcFile("/etc/a.hcl", "service { name = \"web\"\n port = 81\n check { id = \"alive\"\n ttl = \"1h\" } }\n"+
			"service { name = \"new\" }\nnode_meta { x = \"y\" }\nreconnect_timeout = \"80h\"")
		lines, stop := make(chan string, 1000), make(chan struct{})
		logs, err := c.Agent().Monitor("warn", stop, nil)
		if err != nil {
			w.Fatal(err)
		}
		go func() {
			for line := range logs {
				lines <- line
			}
		}()
		w.must(c.Agent().Reload())
		w.awaitHealth(time.Second, c, "old", "")
		w.awaitHealth(time.Second, c, "new", "m1=passing")
		w.awaitHealth(time.Second, c, "web", "m1=passing") // without another TTL update
		if s, _, err := c.Agent().Service("web", nil); err != nil || s.Port != 81 {
			w.Errorf("Service(web) = %+v, %v; want port 81", s, err)
		}
		time.Sleep(time.Second)
		if nodes, _, err := c.Catalog().Nodes(&capi.QueryOptions{NodeMeta: map[string]string{"x": "y",
			"consul-network-segment": ""}}); err != nil || len(nodes) != 1 {
			w.Errorf("Nodes() with the new metadata = %v, %v; want one", nodes, err)
		}
		if self, err := c.Agent().Self(); err != nil || self["Meta"]["x"] != "y" {
			w.Errorf("Self() has the metadata %v, %v; want x=y", self["Meta"], err)
		}
		close(stop)
		if len(lines) != 1 || !strings.Contains(<-lines, "setting=reconnect_timeout") {
			w.Errorf("Reload() did not log exactly one warning, about reconnect_timeout (%d lines unread)", len(lines))
		}

		m.writeEtcFile("/etc/a.hcl", "service { name = \"web\"\n port = \"eighty\" }")
		if err := c.Agent().Reload(); err == nil ||
			!strings.Contains(err.Error(), `/etc/a.hcl: line 2: service "web": port: `) {
			w.Errorf("Reload() with an invalid port = %v, want an error with the file, line and key", err)
		}
		w.awaitHealth(time.Second, c, "new", "m1=passing")
		w.close(a)
	})
}

func TestReloadRecursorTemplate(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		l, err := m.Network().Listen(m.Context(), "tcp", ":54")
		w.must(err)
		upstream := &dns.Server{Listener: l, Handler: dns.HandlerFunc(func(rw dns.ResponseWriter, q *dns.Msg) {
			_ = rw.WriteMsg(new(dns.Msg).SetRcode(q, dns.RcodeNameError))
		})}
		go upstream.ActivateAndServe()
		const clientAddr = "client_addr = \"{{ GetPrivateIP }}\"\n"
		m.writeEtcFile("/etc/a.hcl", clientAddr+`recursors = ["{{ GetPrivateIP }}:55"]`)
		a := m.startFrom("/etc/a.hcl")
		if got := m.resolve(a, "example.com.", dns.TypeA); got.Rcode != dns.RcodeServerFailure {
			w.Errorf("response with an unreachable recursor = %v, want SERVFAIL", got)
		}
		m.writeEtcFile("/etc/a.hcl", clientAddr+`recursors = ["{{ GetPrivateIP }}:55 {{ GetPrivateIP }}:54"]`)
		w.must(a.Reload())
		if got := m.resolve(a, "example.com.", dns.TypeA); got.Rcode != dns.RcodeNameError {
			w.Errorf("response after reloading with a reachable recursor = %v, want NXDOMAIN", got)
		}
		m.writeEtcFile("/etc/a.hcl", clientAddr+`recursors = ["{{ Nonsense }}"]`)
		if err := a.Reload(); err == nil ||
			!strings.Contains(err.Error(), `recursors: template "{{ Nonsense }}"`) {
			w.Errorf("Reload() = %v, want an error about the template", err)
		}
		m.writeEtcFile("/etc/a.hcl",
			clientAddr+`recursors = ["{{ GetPrivateIP }}:8600"]`+"\nservice { name = \"web\" }")
		if err := a.Reload(); err == nil || !strings.Contains(err.Error(), "is this server itself") {
			w.Errorf("Reload() with the agent as its own recursor = %v, want an error about that", err)
		}
		if services, err := m.client(a).Agent().Services(); err != nil || len(services) > 0 {
			w.Errorf("Services() after a failed reload = %v, %v; want none", services, err)
		}
		w.close(a)
		w.must(upstream.Shutdown())
	})
}

// Every reload warns about a setting that needs a restart, for as long as it differs from its value at startup.
func TestReloadWarnsOfSettingsThatNeedRestart(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		m.writeEtcFile("/etc/a.hcl", `reconnect_timeout = "72h"`)
		var log lab.Output
		a := m.startFrom("/etc/a.hcl", slog.NewTextHandler(&log, nil))
		defer w.close(a)
		for _, c := range []struct {
			timeout string
			warned  bool
		}{{"73h", true}, {"73h", true}, {"74h", true}, {"72h", false}, {"72h", false}} {
			m.writeEtcFile("/etc/a.hcl", fmt.Sprintf("reconnect_timeout = %q", c.timeout))
			log.Reset()
			w.must(a.Reload())
			if warned := strings.Contains(log.String(), "setting=reconnect_timeout"); warned != c.warned {
				w.Errorf("Reload() with %s: warned = %t, want %t:\n%s", c.timeout, warned, c.warned, log.String())
			}
		}
	})
}

func TestReloadSnapshotSettings(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		m.writeEtcFile("/etc/a.hcl", "")
		var log lab.Output
		a := m.startFrom("/etc/a.hcl", slog.NewTextHandler(&log, nil))
		defer w.close(a)
		m.waitReady(a)
		snapshots := func() int {
			entries, err := m.FS().ReadDir("/data/raft/snapshots")
			w.must(err)
			return len(entries)
		}
		for range 50 {
			m.wantBody(a, "PUT", "/v1/kv/a", "x", "true")
		}
		time.Sleep(5 * time.Minute)
		if n := snapshots(); n > 0 {
			w.Errorf("found %d snapshots below the default threshold, want 0", n)
		}
		m.writeEtcFile("/etc/a.hcl",
			"raft_snapshot_threshold = 40\nraft_snapshot_interval = \"5s\"\nraft_trailing_logs = 7")
		w.must(a.Reload())
		time.Sleep(time.Minute) // the new interval applies only after the current one has elapsed
		if n := snapshots(); n != 1 {
			w.Errorf("found %d snapshots after lowering the threshold, want 1", n)
		}
		if strings.Contains(log.String(), "needs a restart") {
			w.Errorf("log =\n%s\nwant no warning about a restart", log.String())
		}
	})
}

func TestHostDescription(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		w.must(host.MakeDir(m.FS(), "/proc", 0o755))
		for name, text := range map[string]string{
			"meminfo": "MemTotal:  1000 kB\nMemFree: 100 kB\nMemAvailable: 250 kB\n",
			"cpuinfo": "processor\t: 0\nmodel name\t: X\ncpu MHz : 12.5\n\nprocessor : 1\n", "uptime": "71.5 2\n",
		} {
			w.must(host.ReplaceFile(m.FS(), "/proc/"+name, []byte(text)))
		}
		a := m.start()
		got, err := m.client(a).Agent().Host()
		if err != nil {
			w.Fatal(err)
		}
		memory := got["Memory"].(map[string]any)
		info := got["Host"].(map[string]any)
		if memory["total"] != 1024000.0 || memory["usedPercent"] != 75.0 || info["hostname"] != "m1" ||
			info["uptime"] != 71.0 {
			w.Errorf("Host() = %v, want the memory, name and uptime of the machine", got)
		}
		if s := fmt.Sprint(got["CPU"]); !strings.Contains(s, "mhz:12.5 modelName:X") || len(got["CPU"].([]any)) != 2 {
			w.Errorf("Host().CPU = %s, want two, the first of model X with 12.5 MHz", s)
		}
		w.close(a)
	})
}
