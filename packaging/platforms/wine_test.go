//go:build platforms

package platforms

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"tribune/packaging/platforms/internal/testprogram"
)

func TestWindows(t *testing.T) {
	p := wine(t)
	for name, test := range map[string]func(*testing.T, *platform){
		"Cluster":      testCluster,
		"LongDatagram": testLongDatagram,
		"FullDisk":     testFullDisk,
		"FileInUse":    testFileInUse,
		"Paths":        testPaths,
		"MissingDrive": testMissingDrive,
		"ExecScript":   testExecScript,
		"Service":      testService,
		"Tools":        testTools,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, p)
		})
	}
}

func testLongDatagram(t *testing.T, p *platform) {
	s := newServer(t, p)
	s.start()
	s.awaitDNS(s.name + ".node.consul.")
	conn, err := net.Dial("udp", s.addr(dnsPort))
	must(t, err)
	defer conn.Close()
	for _, size := range []int{4097, 65507, 0} {
		_, err := conn.Write(make([]byte, size))
		must(t, err)
		s.awaitDNS(s.name + ".node.consul.")
	}
}

func testFullDisk(t *testing.T, p *platform) {
	const size = 80 << 20
	s := newServer(t, p)
	must(t, os.Mkdir(s.file("data"), 0o700))
	must(t, syscall.Mount("none", s.file("data"), "tmpfs", 0, fmt.Sprint("size=", size)))
	t.Cleanup(func() { must(t, syscall.Unmount(s.file("data"), syscall.MNT_DETACH)) })
	s.start()
	s.put("before", "kept")

	if err := os.WriteFile(s.file("data/filler"), make([]byte, size), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("fill the disk: error = %v, want ENOSPC", err)
	}
	value := strings.Repeat("x", 500_000)
	for range size / len(value) { // Wine may have allocated the rest of the log's segment
		if _, err := s.request(t.Context(), "PUT", "kv/large", value); err != nil {
			break
		}
	}
	s.awaitFile("output", "the disk of this server is full")

	must(t, os.Remove(s.file("data/filler")))
	s.put("after", "x")
	s.awaitGet("kv/before?raw", "kept")
}

// hold makes another Windows program keep a file of the server open.
func (s *server) hold(name string) (release func()) {
	cmd := s.command(s.t.Context(), "cmd", "/C", "pause", "2>>"+strings.ReplaceAll(name, "/", `\`))
	cmd.Dir = s.dir
	stdin, err := cmd.StdinPipe()
	must(s.t, err)
	stdout, err := cmd.StdoutPipe()
	must(s.t, err)
	must(s.t, cmd.Start())
	_, err = stdout.Read(make([]byte, 1)) // the prompt of pause follows the redirection
	must(s.t, err)
	return func() {
		must(s.t, stdin.Close())
		must(s.t, cmd.Wait())
	}
}

// holdTime lets a server run into a file in use. If the machine is too slow for that, a test proves less, but passes.
const holdTime = 2 * time.Second

func testFileInUse(t *testing.T, p *platform) {
	s := newServer(t, p)
	s.start()
	s.put("key", "kept")
	s.kill()

	// A server that starts opens the first file, removes the second, and replaces the third.
	var releases []func()
	for _, name := range []string{"lock", "raft/snapshots/0-0.writing", "raft/wal/meta.json"} {
		releases = append(releases, s.hold("data/"+name))
	}
	s.start()
	for _, release := range releases {
		time.Sleep(holdTime)
		release()
	}
	s.awaitGet("kv/key?raw&consistent", "kept")
}

func testPaths(t *testing.T, p *platform) {
	for _, volume := range []string{`Z:`, `\\?\Z:`, `\\host\share`, `//host/share`, `\\?\UNC\host\share`} {
		s := newServer(t, p)
		dir := volume + strings.TrimPrefix(p.path(s.dir), "Z:")
		s.configure("paths", `data_dir = %q, log_file = %q, pid_file = %q`, dir+`\new\data`, dir+`\logs\`, dir+`\pid`)
		s.start()
		s.put("key", "x")
		s.awaitFile("new/data/raft/wal/meta.json", "tribune raft meta")
		s.awaitCLI("valid", "validate", dir)

		s.awaitCLI("reload triggered", "reload")
		s.awaitFile("logs/tribune.log", "the configuration was reloaded")
		if strings.Contains(s.log(), "needs a restart") {
			t.Errorf("a reload of unchanged paths on %s asked for a restart, want no warning", volume)
		}
		s.kill()
	}
}

func testMissingDrive(t *testing.T, p *platform) {
	s := newServer(t, p)
	s.configure("paths", `data_dir = %q`, `Q:\tribune\data`)
	s.start()
	<-s.exited
	if got, want := s.log(), `data_dir: mkdir Q:\`; !strings.Contains(got, want) {
		t.Errorf("output = %q, want %q in it", got, want)
	}
}

func testExecScript(t *testing.T, p *platform) {
	s := newServer(t, p)
	s.start()
	s.awaitDNS(s.name + ".node.consul.") // exec needs the node in the catalog
	for _, script := range []string{"set n=42\r\necho n is %n%\r\n", "#!find is\r\nn is 42\r\n"} {
		wait := time.Second
		s.await(fmt.Sprintf("exec of %q", script), "n is 42", func(ctx context.Context) (string, error) {
			wait *= 2 // exec always waits that long, so begin with what suits an idle machine
			return s.cli(ctx, script, "exec", "-wait", wait.String(), "-")
		})
	}
}

// testTools runs the commands that work on whole directories.
func testTools(t *testing.T, p *platform) {
	s := newServer(t, p)
	s.start()
	s.put("key", "kept")
	testprogram.Output(t, p.command(t.Context(), p.binary, "debug", "-http-addr", s.addr(httpPort), "-duration=10s", "-interval=5s",
		"-output", p.path(s.file("bundle"))))
	if got := testprogram.Output(t, exec.Command("tar", "-tf", s.file("bundle.tar.gz"))); !strings.Contains(got, "bundle/agent.json") {
		t.Errorf("files of the debug archive = %q, want bundle/agent.json among them", got)
	}
	s.kill()
	testprogram.Output(t, p.command(t.Context(), p.binary, "recover", "-write", p.path(s.file("data"))))
	s.start()
	s.awaitGet("kv/key?raw&consistent", "kept")
}

func testService(t *testing.T, p *platform) {
	s := newServer(t, p)
	s.configure("log", `log_file = %q, pid_file = %q`, p.path(s.file("output")), p.path(s.file("pid")))
	must(t, os.WriteFile(s.file("output"), nil, 0o600))
	line := fmt.Sprintf(`"%s" agent -config-dir "%s" %s`, p.path(p.binary), p.path(s.dir), serviceMark)
	testprogram.Output(t, p.command(t.Context(), "sc", "create", "Tribune", "binPath=", line))
	s.await("sc start", "", func(ctx context.Context) (string, error) { // Wine waits only ten seconds
		return "", p.command(ctx, "sc", "start", "Tribune").Run()
	})
	s.put("key", "x")
	s.awaitFile("pid", "\n")
	testprogram.Output(t, p.command(t.Context(), "sc", "stop", "Tribune"))
	s.await("stat of the pid_file", "no such file", func(context.Context) (string, error) {
		_, err := os.Stat(s.file("pid")) // only an orderly stop removes it
		return fmt.Sprint(err), nil
	})
}
