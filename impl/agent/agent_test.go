package agent_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/netip"
	"path"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"tribune/harness/lab"
	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/impl/host"
	"tribune/sim/simdisk"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

// world holds the simulated machines of a test.
type world struct {
	*testing.T
	lab       *lab.Lab
	machines  map[int]*lab.Machine
	machineOf map[*agent.Agent]*lab.Machine
}

// inWorld runs a test in a lab, and fails it if a goroutine remains.
func inWorld(t *testing.T, f func(w world)) {
	t.Helper()
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		f(world{t, l, map[int]*lab.Machine{}, map[*agent.Agent]*lab.Machine{}})
		time.Sleep(time.Minute) // memberlist and raft do not wait for all their goroutines
	})
}

// machine is a simulated machine, with helpers that start agents on it and send them requests.
type machine struct {
	world
	host.Host
	labMachine *lab.Machine
	disk       *simdisk.Disk
	addr       netip.Addr
}

func (w world) machine(i int) machine {
	addr := netip.AddrFrom4([4]byte{10, 0, 0, byte(i)})
	if w.machines[i] == nil {
		w.machines[i] = w.lab.Machine(fmt.Sprintf("m%d", i), addr.String())
	}
	return w.wrap(w.machines[i], addr)
}

func (w world) wrap(m *lab.Machine, addr netip.Addr) machine {
	return machine{w, m.Host(), m, m.Disk(), addr}
}

// config returns the configuration of a single server, with the changes applied.
func (m machine) config(change ...func(*config.Config)) *config.Config {
	c := config.Default()
	c.DataDir = "/var/tribune"
	c.Server = true
	c.BootstrapExpect = 1
	c.Raft.Multiplier = 1
	for _, f := range change {
		f(c)
	}
	return c
}

func (m machine) tryStart(change ...func(*config.Config)) (*agent.Agent, error) {
	return m.tryStartWith(m.config(change...), slog.DiscardHandler)
}

// tryStartWith starts an agent with the given configuration and log handler.
func (m machine) tryStartWith(c *config.Config, log slog.Handler) (a *agent.Agent, err error) {
	m.labMachine.Enter() // from here on, the test runs on that machine
	a, err = agent.New(m.Context(), c, slog.New(log))
	m.machineOf[a] = m.labMachine
	return a, err
}

// start starts an agent, which the test must close.
func (m machine) start(change ...func(*config.Config)) *agent.Agent {
	m.Helper()
	a, err := m.tryStart(change...)
	if err != nil {
		m.Fatal(err)
	}
	return a
}

// failDisk makes an operation of the disk fail until heal is called.
func (m machine) failDisk(op string, err error) (heal func()) {
	return m.disk.Fail(simdisk.FailRule{Name: op, Op: op, Err: err})
}

// request sends a request to an agent's HTTP API from machine m.
func (m machine) request(a *agent.Agent, method, path, body string) (status int, response string, err error) {
	c := http.Client{Transport: &http.Transport{DialContext: m.Network().Dial, DisableKeepAlives: true}}
	r, err := http.NewRequestWithContext(m.Context(), method, "http://"+a.HTTPAddr()+path, strings.NewReader(body))
	if err != nil {
		m.Fatal(err)
	}
	resp, err := c.Do(r)
	if err != nil {
		return 0, "", err
	}
	b, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(b), errors.Join(err, resp.Body.Close())
}

// wantBody sends a request, and checks that the response has status 200 and the body want.
func (m machine) wantBody(a *agent.Agent, method, path, body, want string) {
	m.Helper()
	if status, got, err := m.request(a, method, path, body); err != nil || status != http.StatusOK || got != want {
		m.Errorf("%s %s = %d %q, %v; want 200 %q", method, path, status, got, err, want)
	}
}

// waitReady waits until the agent's cluster accepts a write, which leaves the key "ready" in the store.
func (m machine) waitReady(a *agent.Agent) {
	m.Helper()
	for start := time.Now(); ; time.Sleep(100 * time.Millisecond) {
		status, response, err := m.request(a, "PUT", "/v1/kv/ready", "")
		if status == http.StatusOK {
			return
		}
		if time.Since(start) > time.Minute {
			m.Fatalf("no write succeeded within a minute; last response: %d %s, %v", status, response, err)
		}
	}
}

func (m machine) self(a *agent.Agent) (self api.AgentSelf) {
	m.Helper()
	_, response, err := m.request(a, "GET", "/v1/agent/self", "")
	if err := errors.Join(err, json.Unmarshal([]byte(response), &self)); err != nil {
		m.Fatal(err)
	}
	return self
}

func (w world) close(a *agent.Agent) {
	w.Helper()
	w.machineOf[a].Do(func() {
		if err := a.Close(); err != nil {
			w.Error(err)
		}
	})
}

func TestRestart(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		m.waitReady(a)
		m.wantBody(a, "PUT", "/v1/kv/a", "one", "true")
		before := m.self(a)
		c := before.Config
		if c.NodeName != "m1" || !c.Server || c.Datacenter != "dc1" || c.Version != api.ConsulVersion || len(c.NodeID) != 36 {
			w.Errorf("Self().Config = %+v, want the server m1 in dc1 with a node ID and version %s",
				c, api.ConsulVersion)
		}
		if before.Member.Name != "m1" || before.Member.Addr != m.addr.String() || before.Member.Port != 8301 {
			w.Errorf("Self().Member = %+v, want m1 at its address and port 8301", before.Member)
		}
		if a.HTTPAddr() != "127.0.0.1:8500" || a.Config().NodeID != c.NodeID {
			w.Errorf("HTTPAddr(), node ID = %s, %s; want 127.0.0.1:8500, %s", a.HTTPAddr(), a.Config().NodeID, c.NodeID)
		}
		w.close(a)
		if _, _, err := m.request(a, "GET", "/v1/kv/a?raw", ""); !errors.Is(err, syscall.ECONNREFUSED) {
			w.Errorf("GET /v1/kv/a after Close(): error = %v, want ECONNREFUSED", err)
		}
		w.close(a) // no effect the second time

		a = m.start()
		m.waitReady(a)
		m.wantBody(a, "GET", "/v1/kv/a?raw", "", "one")
		if after := m.self(a).Config; after != c {
			w.Errorf("Self().Config after a restart = %+v\nwant %+v", after, c)
		}
		w.close(a)
	})
}

func TestNodeID(t *testing.T) {
	const configured = "AAAAAAAA-0000-4000-8000-00000000000B"
	inWorld(t, func(w world) {
		m := w.machine(1)
		id := func(change ...func(*config.Config)) string {
			a := m.start(change...)
			defer w.close(a)
			return a.Config().NodeID
		}
		generated := id()
		if restarted := id(); restarted != generated {
			w.Errorf("node ID = %s, and %s after a restart; want the same", generated, restarted)
		}
		if got := id(func(c *config.Config) { c.NodeID = configured }); got != strings.ToLower(configured) {
			w.Errorf("node ID = %s, want the configured %s in lower case", got, configured)
		}
		if got := id(); got != strings.ToLower(configured) {
			w.Errorf("node ID after a restart = %s, want the stored %s in lower case", got, configured)
		}
		shared := m.config()
		for i := 2; i <= 3; i++ {
			other := w.machine(i)
			a, err := other.tryStartWith(shared, slog.DiscardHandler)
			if err != nil {
				w.Fatal(err)
			}
			if c := a.Config(); c.NodeID == generated || c.NodeName != fmt.Sprint("m", i) {
				w.Errorf("node name, ID = %s, %s; want m%d and a new ID", c.NodeName, c.NodeID, i)
			}
			generated = a.Config().NodeID
			w.close(a)
		}
	})
}

// checkReleased checks that the RPC, LAN gossip and HTTP ports are free and, if the data directory exists,
// that it is unlocked and the machine has no TCP connections.
func (m machine) checkReleased() {
	m.Helper()
	for _, port := range []string{"8300", "8301", "8500"} {
		if l, err := m.Network().Listen(m.Context(), "tcp", "0.0.0.0:"+port); err != nil {
			m.Errorf("Listen(tcp, port %s) = %v, want the port to be released", port, err)
		} else if err := l.Close(); err != nil {
			m.Error(err)
		}
		if c, err := m.Network().ListenPacket(m.Context(), "udp", "0.0.0.0:"+port); err != nil {
			m.Errorf("ListenPacket(udp, port %s) = %v, want the port to be released", port, err)
		} else if err := c.Close(); err != nil {
			m.Error(err)
		}
	}
	lock, err := m.FS().Lock("/var/tribune/lock")
	if errors.Is(err, fs.ErrNotExist) {
		return // the data directory does not exist either
	}
	if err != nil {
		m.Errorf("Lock(/var/tribune/lock) = %v, want the lock to be released", err)
	} else if err := lock.Close(); err != nil {
		m.Error(err)
	}
	if n := m.labMachine.Stack().Streams(); n > 0 {
		m.Errorf("Streams() = %d, want 0", n)
	}
}

// wantStartError checks that an agent fails to start with a one-line error that contains want, and returns it.
func (m machine) wantStartError(want string, change ...func(*config.Config)) error {
	m.Helper()
	a, err := m.tryStart(change...)
	if err == nil {
		m.close(a)
		m.Fatalf("New() succeeded, want the error %q", want)
	}
	if !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
		m.Errorf("New(): error = %v\nwant one line with: %s", err, want)
	}
	return err
}

func TestSecondAgentOnDataDirectory(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		first := m.start()
		m.waitReady(first)
		otherPorts := func(c *config.Config) { c.Ports = config.Ports{HTTP: 9500, Server: 9300, SerfLAN: 9301} }
		if err := m.wantStartError("data_dir: lock /var/tribune/lock: ", otherPorts); !errors.Is(err, syscall.EWOULDBLOCK) {
			w.Errorf("New(): error = %v, want EWOULDBLOCK", err)
		}
		m.wantBody(first, "PUT", "/v1/kv/a", "undisturbed", "true")
		w.close(first)
		second := m.start(otherPorts)
		m.waitReady(second)
		m.wantBody(second, "GET", "/v1/kv/a?raw", "", "undisturbed")
		w.close(second)
	})
}

func TestPortInUse(t *testing.T) {
	for _, tt := range []struct{ network, port, want string }{
		{"tcp", "8500", "the HTTP API 127.0.0.1:8500: "},
		{"tcp", "8300", "8300"},
		{"tcp", "8301", "8301"},
		{"udp", "8301", "8301"},
	} {
		t.Run(tt.network+" "+tt.port, func(t *testing.T) {
			inWorld(t, func(w world) {
				m := w.machine(1)
				var other io.Closer
				var err error
				if tt.network == "tcp" {
					other, err = m.Network().Listen(w.Context(), "tcp", "0.0.0.0:"+tt.port)
				} else {
					other, err = m.Network().ListenPacket(w.Context(), "udp", "0.0.0.0:"+tt.port)
				}
				if err != nil {
					w.Fatal(err)
				}
				if err := m.wantStartError(tt.want); !errors.Is(err, syscall.EADDRINUSE) {
					w.Errorf("New(): error = %v, want EADDRINUSE", err)
				}
				if err := other.Close(); err != nil {
					w.Fatal(err)
				}
				m.checkReleased()
				a := m.start()
				m.waitReady(a)
				w.close(a)
			})
		})
	}
}

func TestInvalidConfigurationChangesNothing(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		for _, change := range []func(*config.Config){
			func(c *config.Config) { c.DataDir = "" },
			func(c *config.Config) { c.BindAddr = "nowhere" },
			func(c *config.Config) { c.Ports.HTTP = 70000 },
			func(c *config.Config) { c.Raft.Multiplier = 0 },
			func(c *config.Config) { c.LogLevel = "loud" },
		} {
			_ = m.wantStartError(m.config(change).Validate().Error(), change)
		}
		if found, err := m.FS().ReadDir("/"); err != nil || len(found) > 1 {
			w.Errorf("ReadDir(/) = %v, %v; want only /tmp", found, err)
		}
	})
}

func TestUnusableDataDirectory(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		for file, c := range map[string]struct{ content, want string }{
			"/var":                 {"a file where a directory must be", "data_dir: "},
			"/var/tribune/node-id": {"no ID", "node_id: /var/tribune/node-id is corrupt: "},
		} {
			if err := errors.Join(m.disk.MkdirAll(path.Dir(file), 0o700), host.ReplaceFile(m.disk, file,
				[]byte(c.content))); err != nil {
				w.Fatal(err)
			}
			_ = m.wantStartError(c.want)
			if err := m.disk.RemoveAll("/var"); err != nil {
				w.Fatal(err)
			}
		}
		_ = m.wantStartError(`node_id: "me" is not a UUID`, func(c *config.Config) { c.NodeID = "me" })
		m.checkReleased()
		m.failDisk("mkdir", syscall.ENOSPC)
		if err := m.disk.RemoveAll("/var"); err != nil {
			w.Fatal(err)
		}
		if err := m.wantStartError("data_dir: "); !errors.Is(err, syscall.ENOSPC) {
			w.Errorf("New(): error = %v, want ENOSPC", err)
		}
	})
}

func TestJoinedAgentAcceptsWrites(t *testing.T) {
	inWorld(t, func(w world) {
		m, first := w.machine(2), w.machine(1)
		a := first.start()
		first.waitReady(a)
		b := m.start(func(c *config.Config) {
			c.Join.Retry = []string{"10.0.0.1"}
			c.BootstrapExpect = 0
		})
		m.waitReady(b)
		m.wantBody(b, "PUT", "/v1/kv/a", "through the follower", "true")
		first.wantBody(a, "GET", "/v1/kv/a?raw", "", "through the follower")
		w.close(b)
		w.close(a)
	})
}

func TestRetryJoin(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(2)
		retry := func(limit int) func(*config.Config) {
			return func(c *config.Config) {
				c.Join.Retry = []string{"10.0.0.1"}
				c.Join.Max = limit
				c.Join.Interval = 10 * time.Second
				c.BootstrapExpect = 0
			}
		}
		b := m.start(retry(2))
		start := time.Now()
		if err := b.Run(w.Context()); !errors.Is(err, agent.ErrNotJoined) ||
			!strings.Contains(err.Error(), "(attempts: 3)") {
			w.Errorf("Run() with retry_max = 2 and no agent to join = %v, want ErrNotJoined after 3 attempts", err)
		}
		if took := time.Since(start); took < 20*time.Second || took > 40*time.Second {
			w.Errorf("Run() returned after %v, want 20s to 40s", took)
		}

		b = m.start(retry(0))
		time.Sleep(time.Hour)
		first := w.machine(1)
		a := first.start()
		first.waitReady(a)
		time.Sleep(20 * time.Second)
		m.waitReady(b)
		if n := len(b.Server().Members()); n != 2 {
			w.Errorf("Members() has %d members, want 2", n)
		}
		w.close(b)
		w.close(a)

		b = m.start(retry(0)) // closed while it waits to retry
		time.Sleep(time.Second)
		w.close(b)
	})
}

func TestServersThatFirstReachOnlyThemselvesJoinLater(t *testing.T) {
	inWorld(t, func(w world) {
		listBoth := func(c *config.Config) {
			c.Join.Retry = []string{"10.0.0.1", "10.0.0.2"}
			c.BootstrapExpect = 2
		}
		first, second := w.machine(1), w.machine(2)
		second.labMachine.Cut()
		a, b := first.start(listBoth), second.start(listBoth)
		<-a.Joined()
		<-b.Joined()
		time.Sleep(time.Minute)
		second.labMachine.Heal()
		time.Sleep(time.Minute)
		if n := len(a.Server().Members()); n != 2 {
			w.Errorf("Members() a minute after the partition ended has %d members, want 2", n)
		}
		w.close(b)
		w.close(a)
	})
}

func TestRunReturnsAfterCancelOrLeave(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		m.waitReady(a)
		ctx, cancel := context.WithCancel(w.Context())
		cancel()
		if err := a.Run(ctx); err != nil {
			w.Errorf("Run() with a canceled context = %v, want nil", err)
		}
		m.checkReleased()

		a = m.start()
		m.waitReady(a)
		m.wantBody(a, "PUT", "/v1/agent/leave", "", "")
		if err := a.Run(w.Context()); err != nil {
			w.Errorf("Run() after a leave = %v, want nil", err)
		}
		m.checkReleased()
	})
}

func TestBrokenDiskStopsAgent(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		m.waitReady(a)
		heal := m.failDisk("sync", syscall.EIO)
		if status, response, err := m.request(a, "PUT", "/v1/kv/a", "lost"); status == http.StatusOK {
			w.Errorf("PUT /v1/kv/a with a broken disk = 200 %s, %v; want an error", response, err)
		}
		if err := a.Wait(w.Context()); !errors.Is(err, syscall.EIO) {
			w.Errorf("Wait() with a broken disk = %v, want EIO", err)
		}
		heal()
		w.close(a)
		a = m.start()
		m.waitReady(a)
		w.close(a)
	})
}

func TestCloseEndsBlockingQueries(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		m.waitReady(a)
		m.wantBody(a, "PUT", "/v1/kv/a", "one", "true")
		result := make(chan string, 1)
		go func() {
			status, response, err := m.request(a, "GET", "/v1/kv/a?raw&wait=10m&index=1000", "")
			result <- fmt.Sprint(status, " ", response, " ", err)
		}()
		time.Sleep(time.Second)
		start := time.Now()
		w.close(a)
		if took := time.Since(start); took > 3*time.Second {
			w.Errorf("Close() took %v, want at most 3s", took)
		}
		if got := <-result; got != "200 one <nil>" {
			w.Errorf("blocking GET /v1/kv/a during Close() = %s, want 200 one <nil>", got)
		}
	})
}
