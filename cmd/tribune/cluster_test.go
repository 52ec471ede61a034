package main_test

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/harness/lab"
	"tribune/internal/testenv"
)

// process is a server of a real cluster on loopback.
type process struct {
	binary, name, dir string
	http, rpc, serf   int
	join              string
	cmd               *exec.Cmd
	log               lab.Output
}

func (p *process) start(t *testing.T) {
	t.Helper()
	p.cmd = exec.Command(p.binary, "agent", "-server", "-bootstrap-expect", "3", "-node", p.name, "-data-dir", p.dir,
		"-bind", "127.0.0.1", "-http-port", fmt.Sprint(p.http), "-server-port", fmt.Sprint(p.rpc), "-serf-lan-port",
		fmt.Sprint(p.serf), "-dns-port=-1",
		"-retry-join", p.join, "-retry-interval", "500ms", "-config-file", filepath.Join(filepath.Dir(p.dir), "fast.hcl"))
	p.cmd.Stdout, p.cmd.Stderr = &p.log, &p.log
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
}

// kill sends SIGKILL to the process and waits for it to exit.
func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may be gone already
	_ = p.cmd.Wait()         // returns an error for the killed process
}

func (p *process) client(t *testing.T) *api.Client {
	t.Helper()
	c := api.DefaultNonPooledConfig()
	c.Address = fmt.Sprintf("127.0.0.1:%d", p.http)
	client, err := api.NewClient(c)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// freePorts returns ports that are currently free.
func freePorts(t *testing.T, n int) []int {
	t.Helper()
	var ports []int
	for range n {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = l.Close() }()
		ports = append(ports, l.Addr().(*net.TCPAddr).Port)
	}
	return ports
}

// startCluster starts three servers. They are killed when the test ends.
func startCluster(t *testing.T) []*process {
	t.Helper()
	binary := build(t)
	dir := t.TempDir()
	ports := freePorts(t, 9)
	if err := os.WriteFile(filepath.Join(dir, "fast.hcl"), []byte("performance { raft_multiplier = 1 }\n"),
		0o600); err != nil {
		t.Fatal(err)
	}
	var all []*process
	for i := range 3 {
		p := &process{
			binary: binary, name: fmt.Sprintf("s%d", i+1), dir: filepath.Join(dir, fmt.Sprintf("s%d", i+1)),
			http: ports[3*i], rpc: ports[3*i+1], serf: ports[3*i+2], join: fmt.Sprintf("127.0.0.1:%d", ports[2]),
		}
		p.start(t)
		t.Cleanup(func() {
			p.kill()
			if t.Failed() {
				t.Logf("%s:\n%s", p.name, p.log.String())
			}
		})
		all = append(all, p)
	}
	return all
}

// eventually retries try until it succeeds, and fails the test after hangTimeout.
func eventually(t *testing.T, what string, try func() error) {
	t.Helper()
	var err error
	for deadline := time.Now().Add(hangTimeout); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		if err = try(); err == nil {
			return
		}
	}
	t.Fatalf("%s: timed out; last error: %v", what, err)
}

// leader waits until some server reports a leader, and returns that leader.
func leader(t *testing.T, all []*process) *process {
	t.Helper()
	var found *process
	eventually(t, "a leader", func() error {
		for _, p := range all {
			address, err := p.client(t).Status().Leader()
			if err != nil {
				continue
			}
			for _, q := range all {
				if address == fmt.Sprintf("127.0.0.1:%d", q.rpc) {
					found = q
					return nil
				}
			}
		}
		return fmt.Errorf("no server reports a leader")
	})
	return found
}

func TestLongKilledLeaderLosesNoAcknowledgedWrite(t *testing.T) {
	testenv.Long(t)
	all := startCluster(t)
	eventually(t, "the first write", func() error {
		_, err := all[0].client(t).KV().Put(&api.KVPair{Key: "first", Value: []byte("x")}, nil)
		return err
	})
	ctx, stop := context.WithCancel(t.Context())
	var mu sync.Mutex
	var acknowledged []string
	var writers sync.WaitGroup
	for i, p := range all {
		client := p.client(t)
		writers.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				key := fmt.Sprintf("k/%d/%d", i, n)
				putCtx, cancel := context.WithTimeout(ctx, 2*time.Second)
				_, err := client.KV().Put(&api.KVPair{Key: key, Value: []byte(key)}, (&api.WriteOptions{}).WithContext(putCtx))
				cancel()
				if err == nil {
					mu.Lock()
					acknowledged = append(acknowledged, key)
					mu.Unlock()
				} else {
					time.Sleep(20 * time.Millisecond)
				}
			}
		})
	}
	checkAckCount := func(n int) func() error {
		return func() error {
			mu.Lock()
			defer mu.Unlock()
			if len(acknowledged) < n {
				return fmt.Errorf("%d of %d writes acknowledged", len(acknowledged), n)
			}
			return nil
		}
	}
	eventually(t, "writes before the leader is killed", checkAckCount(200))
	oldLeader := leader(t, all)
	oldLeader.kill()
	mu.Lock()
	before := len(acknowledged)
	mu.Unlock()
	eventually(t, "writes after the leader was killed", checkAckCount(before+200))
	oldLeader.start(t)
	stop()
	writers.Wait()
	for _, p := range all { // crash the whole cluster
		p.kill()
	}
	for _, p := range all {
		p.start(t)
	}
	var keys []string
	eventually(t, "a consistent read after all were killed", func() error {
		var err error
		keys, _, err = all[0].client(t).KV().Keys("k/", "", &api.QueryOptions{RequireConsistent: true})
		return err
	})
	for _, key := range acknowledged {
		if !slices.Contains(keys, key) {
			t.Errorf("Keys(\"k/\") after the restart lacks %q, want every acknowledged key", key)
		}
	}
	t.Logf("%d acknowledged writes checked", len(acknowledged))
}

func TestLongFailedStartPrintsOneLineAndExitsWith1(t *testing.T) {
	testenv.Long(t)
	binary := build(t)
	dir := t.TempDir()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	port := fmt.Sprint(listener.Addr().(*net.TCPAddr).Port)
	file := filepath.Join(dir, "file")
	bad := filepath.Join(dir, "bad.json")
	corrupt := filepath.Join(dir, "corrupt")
	for name, text := range map[string]string{file: "", bad: "{\n \"serverr\": true\n}",
		filepath.Join(corrupt, "raft", "wal", "meta.json"): "tribune raft meta 1 crc32c=00000000\n{}"} {
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	ports := freePorts(t, 3)
	valid := []string{"-server", "-bind", "127.0.0.1", "-bootstrap-expect", "1",
		"-http-port", fmt.Sprint(ports[0]), "-server-port", fmt.Sprint(ports[1]), "-serf-lan-port",
		fmt.Sprint(ports[2]), "-dns-port=-1"}
	for _, c := range []struct {
		name string
		args []string
		want string
	}{
		{"an unknown flag", []string{"-servr"}, "-servr"},
		{"a bad value", []string{"-server", "-data-dir", dir, "-bootstrap-expect", "three"}, `"three" is not a whole number`},
		{"no data directory", []string{"-server"}, "data_dir cannot be empty"},
		{"a data directory that is a file", append(valid, "-data-dir", file), "data_dir"},
		{"an unknown key in a file", []string{"-data-dir", filepath.Join(dir, "unused"), "-config-file", bad},
			`unknown key "serverr"`},
		{"a port in use", append(valid, "-data-dir", filepath.Join(dir, "d"), "-http-port", port), "address already in use"},
		{"a corrupt meta.json", append(valid, "-data-dir", corrupt), "meta.json is corrupt: checksum mismatch"},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), hangTimeout)
			defer cancel()
			cmd := exec.CommandContext(ctx, binary, append([]string{"agent"}, c.args...)...)
			var stderr bytes.Buffer
			cmd.Stderr = &stderr
			err := cmd.Run()
			if cmd.ProcessState.ExitCode() != 1 {
				t.Errorf("tribune agent %q: exit status = %d (%v), want 1", c.args, cmd.ProcessState.ExitCode(), err)
			}
			text := strings.TrimSpace(stderr.String())
			if !strings.Contains(text, c.want) || strings.Contains(text, "\n") {
				t.Errorf("tribune agent %q: stderr =\n%s\nwant one line with %s", c.args, text, c.want)
			}
		})
	}
}
