package cli_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/cli"
	"tribune/impl/host"
	"tribune/sim/simdisk"
)

// onMachine runs a test on a new simulated machine.
func onMachine(t *testing.T, f func(t *testing.T, m *lab.Machine)) {
	t.Helper()
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		m := l.Machine("s1", "10.0.0.1")
		m.Enter()
		f(t, m)
	})
}

// runAgent runs "tribune agent" and sends it signal after a minute.
func runAgent(signal cli.Signal, args ...string) (status int, stdout, stderr string) {
	return runAgentWith(signal, nil, args...)
}

// runAgentWith is like runAgent, with requests to reload the configuration.
func runAgentWith(signal cli.Signal, hangups func() <-chan struct{},
	args ...string) (status int, stdout, stderr string) {
	var out, errOut lab.Output
	var got atomic.Value
	got.Store(cli.None)
	status = cli.Run(cli.Env{Stdout: &out, Stderr: &errOut, Hangups: hangups,
		Signals: func(ctx context.Context) (context.Context, func() cli.Signal) {
			ctx, stop := context.WithCancel(ctx)
			time.AfterFunc(time.Minute, func() {
				got.Store(signal)
				stop()
			})
			return ctx, func() cli.Signal { return got.Load().(cli.Signal) }
		}}, append([]string{"agent"}, args...))
	time.Sleep(2 * time.Minute) // memberlist and raft do not wait for all their goroutines
	return status, out.String(), errOut.String()
}

func TestSignalsAndLeave(t *testing.T) {
	for _, c := range []struct {
		settings string
		signal   cli.Signal
		leaves   bool
	}{
		{`{"raft_prevote_disabled": true}`, cli.Interrupt, false}, // a server stays a member
		{`{"raft_prevote_disabled": true}`, cli.Terminate, false},
		{`{"skip_leave_on_interrupt": false, "raft_prevote_disabled": true}`, cli.Interrupt, true},
		{`{"leave_on_terminate": true, "raft_prevote_disabled": true}`, cli.Terminate, true},
		{`{"leave_on_terminate": true, "raft_prevote_disabled": true}`, cli.Interrupt, false},
	} {
		t.Run(fmt.Sprint(c.settings, c.signal), func(t *testing.T) {
			onMachine(t, func(t *testing.T, m *lab.Machine) {
				disk := m.Disk()
				if err := host.ReplaceFile(disk, "/settings.json", []byte(c.settings)); err != nil {
					t.Fatal(err)
				}
				status, out, stderr := runAgent(c.signal, "-server", "-bootstrap", "-data-dir", "/data",
					"-config-file", "/settings.json", "-log-level", "warn")
				if want := map[bool]int{true: 0, false: 1}[c.leaves]; status != want || stderr != "" {
					t.Errorf("tribune agent: status %d, stderr %q; want %d and no errors", status, stderr, want)
				}
				id, err := host.ReadFile(disk, "/data/node-id")
				if err != nil {
					t.Fatal(err)
				}
				for _, want := range []string{
					"==> Starting Tribune agent...\n", "Node ID: '" + strings.TrimSpace(string(id)) + "'\n",
					"Node name: 's1'\n", "Datacenter: 'dc1' (Segment: '<all>')\n", "Version: '" + agent.Version +
						"' (Consul v" + api.ConsulVersion + ")\n",
					"Server: true (Bootstrap: true)\n", "settings without effect in this version: raft_prevote_disabled",
					"Client Addr: [127.0.0.1] (HTTP: 8500, DNS: 8600)\n", "Cluster Addr: 10.0.0.1 (Server: 8300, LAN: 8301, WAN: 8302)\n",
				} {
					if !strings.Contains(out, want) {
						t.Errorf("tribune agent printed\n%s\nwant %q in it", out, want)
					}
				}
				if strings.Index(out, "raft_prevote_disabled") < strings.Index(out, "==> Log data") {
					t.Errorf("output =\n%s\nwant the log after the line \"==> Log data\"", out)
				}
				if !strings.HasSuffix(out, "==> Stopped.\n") ||
					strings.Contains(out, "==> Gracefully leaving the cluster...\n") != c.leaves {
					t.Errorf("output =\n%s\nwant Stopped at the end, and a graceful leave: %t", out, c.leaves)
				}
			})
		})
	}
}

func TestAddressesAndPIDFile(t *testing.T) {
	onMachine(t, func(t *testing.T, m *lab.Machine) {
		disk := m.Disk()
		time.AfterFunc(30*time.Second, func() {
			for address, want := range map[string]bool{"10.0.0.1:8500": true, "10.0.0.1:8600": true,
				"127.0.0.1:8500": false, "127.0.0.1:8600": false} {
				c, err := m.Stack().Dial(t.Context(), "tcp", address)
				if (err == nil) != want {
					t.Errorf("Dial(%s) = %v, want success: %t", address, err, want)
				}
				if err == nil {
					_ = c.Close()
				}
			}
			if b, err := host.ReadFile(disk, "/run/agent.pid"); err != nil || string(b) != fmt.Sprintln(os.Getpid()) {
				t.Errorf("PID file = %q, %v; want the process ID", b, err)
			}
		})
		if err := disk.MkdirAll("/run", 0o755); err != nil {
			t.Fatal(err)
		}
		status, _, stderr := runAgent(cli.Terminate, "-server", "-bootstrap", "-data-dir", "/data",
			"-pid-file", "/run/agent.pid",
			"-hcl", `addresses { http = "10.0.0.1" dns = "10.0.0.1" }`)
		if status != 1 || stderr != "" {
			t.Errorf("tribune agent: status %d, stderr %q; want 1 and no errors", status, stderr)
		}
		if files, err := disk.ReadDir("/run"); err != nil || len(files) > 0 {
			t.Errorf("files after the agent stopped = %v, %v; want none", files, err)
		}
		// Simulate a read-only /run in which only agent.pid itself is writable.
		m.Disk().Fail(simdisk.FailRule{Op: "remove", Glob: "/run/*", Err: syscall.EACCES})
		m.Disk().Fail(simdisk.FailRule{Op: "open", Glob: "/run/*.tmp", Err: syscall.EACCES})
		status, out, stderr := runAgent(cli.Terminate, "-server", "-bootstrap", "-data-dir", "/data",
			"-pid-file", "/run/agent.pid")
		b, err := host.ReadFile(disk, "/run/agent.pid")
		if status != 1 || stderr != "" || err != nil || string(b) != fmt.Sprintln(os.Getpid()) ||
			!strings.Contains(out, "could not remove the pid_file") {
			t.Errorf("tribune agent: status %d, stderr %q, PID file %q, %v, output\n%s\n"+
				"want 1, no errors, the process ID, and a warning", status, stderr, b, err, out)
		}
		status, _, stderr = runAgent(cli.Terminate, "-server", "-bootstrap", "-data-dir", "/data",
			"-pid-file", "/none/agent.pid")
		if status != 1 || !strings.Contains(stderr, "Error! pid_file: ") {
			t.Errorf("tribune agent: status %d, stderr %q; want 1 and an error about pid_file", status, stderr)
		}
	})
}

func TestStartErrorIsOneLine(t *testing.T) {
	onMachine(t, func(t *testing.T, m *lab.Machine) {
		disk := m.Disk()
		if err := host.ReplaceFile(disk, "/bad.json", []byte("{\n\"server\": 7x}")); err != nil {
			t.Fatal(err)
		}
		for line, want := range map[string]string{
			"": "Error! data_dir cannot be empty: set it, or start the agent with -data-dir DIR\n",
			"-data-dir /data -bootstrap": "Error! bootstrap and bootstrap_expect are for servers: " +
				"set server = true, or start the agent with -server\n",
			"-nonsense":                          "Error! flag provided but not defined: -nonsense\n",
			"-htp-port 5":                        "Error! flag provided but not defined: -htp-port (did you mean -http-port?)\n",
			"now":                                "Error! unexpected argument \"now\"\n",
			"-config-file /none.json":            " /none.json: no such file or directory\n",
			"-config-file /bad.json":             "Error! /bad.json: line 2: ",
			"-server -data-dir /data -bind here": "Error! bind_addr: \"here\" is not an IP address\n",
			"-server -data-dir /bad.json":        "Error! data_dir: ",
			"-server -data-dir /d -http-port 1.5": "Error! invalid value \"1.5\" for flag -http-port: \"1.5\" is not a " +
				"whole number\n",
		} {
			status, _, stderr := runAgent(cli.Terminate, strings.Fields(line)...)
			if status != 1 || !strings.HasPrefix(stderr, "Error! ") || !strings.Contains(stderr, want) ||
				strings.Count(stderr, "\n") != 1 {
				t.Errorf("tribune agent %s: status %d\n%s\nwant status 1 and one line with %s",
					line, status, stderr, want)
			}
		}
	})
}

func TestStopDuringStart(t *testing.T) {
	onMachine(t, func(t *testing.T, m *lab.Machine) {
		time.AfterFunc(2*time.Minute, m.Disk().Stall())
		status, out, stderr := runAgent(cli.Interrupt, "-server", "-data-dir", "/data", "-log-level", "error")
		if status != 1 || stderr != "" || !strings.HasSuffix(out, "==> Stopped.\n") {
			t.Errorf("tribune agent: status %d, output\n%s\n%s\nwant 1, no errors, and Stopped at the end",
				status, out, stderr)
		}
	})
}

// hangup returns an Env.Hangups that requests one reload after d.
func hangup(d time.Duration) func() <-chan struct{} {
	return func() <-chan struct{} {
		requests := make(chan struct{}, 1)
		time.AfterFunc(d, func() { requests <- struct{}{} })
		return requests
	}
}

func TestReloadDuringStart(t *testing.T) {
	onMachine(t, func(t *testing.T, m *lab.Machine) {
		disk := m.Disk()
		status, out, stderr := runAgentWith(cli.Terminate, func() <-chan struct{} {
			if _, err := disk.Stat("/data"); err == nil {
				t.Error("the agent started before it called Env.Hangups, want the reverse order")
			}
			return hangup(0)()
		}, "-server", "-bootstrap", "-data-dir", "/data")
		if status != 1 || stderr != "" || strings.Count(out, "==> Reloading configuration...\n") != 1 ||
			strings.Count(out, "the configuration was reloaded") != 1 {
			t.Errorf("tribune agent: status %d, stderr %q, output\n%s\nwant 1, no errors, and one reload",
				status, stderr, out)
		}
	})
}

func TestJSONLogIsOnlyOutput(t *testing.T) {
	onMachine(t, func(t *testing.T, m *lab.Machine) {
		status, out, stderr := runAgentWith(cli.Interrupt, hangup(time.Second), "-server", "-bootstrap",
			"-data-dir", "/data", "-log-json", "-hcl", "skip_leave_on_interrupt = false")
		if status != 0 || stderr != "" || !strings.Contains(out, "the configuration was reloaded") {
			t.Errorf("tribune agent: status %d, stderr %q, output\n%s\nwant 0, no errors, and a reload",
				status, stderr, out)
		}
		for line := range strings.Lines(out) {
			if !json.Valid([]byte(line)) {
				t.Errorf("output line = %q, want JSON", line)
			}
		}
	})
}

func TestFailedReloadIsLogged(t *testing.T) {
	onMachine(t, func(t *testing.T, m *lab.Machine) {
		disk := m.Disk()
		write := func(text string) {
			if err := host.ReplaceFile(disk, "/settings.hcl", []byte(text)); err != nil {
				t.Error(err)
			}
		}
		write("")
		time.AfterFunc(time.Second, func() { write("server = 7x") })
		status, out, stderr := runAgentWith(cli.Terminate, hangup(2*time.Second),
			"-server", "-bootstrap", "-data-dir", "/data", "-config-file", "/settings.hcl", "-log-file", "/agent.log",
			"-log-level", "error")
		if status != 1 || stderr != "" {
			t.Errorf("tribune agent: status %d, stderr %q; want 1 and no errors", status, stderr)
		}
		file, err := host.ReadFile(disk, "/agent.log")
		if err != nil {
			t.Error(err)
		}
		for _, log := range []string{out, string(file)} {
			if !strings.Contains(log, "configuration reload failed") || !strings.Contains(log, "/settings.hcl") {
				t.Errorf("log =\n%s\nwant the failed reload with the name of the file", log)
			}
		}
	})
}

func TestDevAgentReload(t *testing.T) {
	onMachine(t, func(t *testing.T, m *lab.Machine) {
		status, out, stderr := runAgentWith(cli.Terminate, hangup(time.Second), "-dev", "-log-level", "info")
		if status != 1 || stderr != "" || !strings.Contains(out, "the configuration was reloaded") ||
			strings.Contains(out, "needs a restart") {
			t.Errorf("tribune agent: status %d, stderr %q, output\n%s\nwant 1, no errors, and a reload that needs no restart",
				status, stderr, out)
		}
	})
}

func TestDevAgent(t *testing.T) {
	onMachine(t, func(t *testing.T, m *lab.Machine) {
		disk := m.Disk()
		started := time.Now()
		status, out, stderr := runAgent(cli.Terminate, "-dev", "-log-level", "info")
		if status != 1 || stderr != "" || !strings.Contains(out, "agent.server: cluster leadership acquired") ||
			strings.Contains(out, "[WARN]  agent.server: bootstrap") {
			t.Errorf("tribune agent: status %d, stderr %q, output\n%s\n"+
				"want 1, no errors, a leader, and no bootstrap warning",
				status, stderr, out)
		}
		if line := regexp.MustCompile(`(\S+) .*leadership acquired`).FindStringSubmatch(out); line != nil {
			elected, err := time.Parse("2006-01-02T15:04:05.000Z0700", line[1])
			if took := elected.Sub(started); err != nil || took > 300*time.Millisecond {
				t.Errorf("the agent became leader after %v, %v; want at most 300ms", took, err)
			}
		}
		if !strings.Contains(out, "New leader elected: payload=") ||
			!strings.Contains(out, "agent: Consul agent running!\n") {
			t.Errorf("log =\n%s\nwant \"New leader elected\" and \"Consul agent running!\"", out)
		}
		files, err := disk.ReadDir(os.TempDir())
		if err != nil || len(files) > 0 {
			t.Errorf("files after the agent stopped = %v, %v; want none", files, err)
		}
	})
}

func TestFatalErrorIsLogged(t *testing.T) {
	onMachine(t, func(t *testing.T, _ *lab.Machine) {
		taken, err := net.Listen("tcp", "127.0.0.1:9000")
		if err != nil {
			t.Fatal(err)
		}
		defer taken.Close()
		for flags, want := range map[string]string{
			"-http-port 9000": "address already in use",
			"-retry-join 127.0.0.1:1 -retry-max 1 -retry-interval 1s": "attempts: 2",
		} {
			status, _, _ := runAgent(cli.None, strings.Fields("-dev -log-file /log/a.log "+flags)...)
			if log, err := os.ReadFile("/log/a.log"); status != 1 || !strings.Contains(string(log), want) {
				t.Errorf("agent %s: status %d, log_file %q, %v; want 1 and %q", flags, status, log, err, want)
			}
		}
	})
}

func TestWaitingStartPrintsItsLog(t *testing.T) {
	onMachine(t, func(t *testing.T, m *lab.Machine) {
		args := []string{"-server", "-bootstrap", "-data-dir", "/data"}
		runAgent(cli.Terminate, args...)
		heal := m.Disk().Fail(simdisk.FailRule{Name: "full", Op: "write", Err: syscall.ENOSPC})
		time.AfterFunc(30*time.Second, heal)
		_, out, _ := runAgent(cli.Terminate, args...)
		whileWaiting, _, started := strings.Cut(out, "==> Log data")
		if !started || !strings.Contains(whileWaiting, "no space left") {
			t.Errorf("tribune agent printed\n%s\nwant the full disk, and then the banner", out)
		}
	})
}
