package lab_test

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"tribune/harness/lab"
)

func TestMain(m *testing.M) { lab.Main(m) }

func TestMachinesHaveSocketsAndFiles(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		started := time.Now()
		server, client := l.Machine("server", "10.0.0.1"), l.Machine("client", "10.0.0.2")
		server.Do(func() {
			if err := os.WriteFile("/greeting", []byte("hello"), 0o600); err != nil {
				t.Fatal(err)
			}
			listener, err := net.Listen("tcp", ":80")
			if err != nil {
				t.Fatal(err)
			}
			web := http.Server{Handler: http.FileServer(http.Dir("/"))}
			served := make(chan error)
			go func() { served <- web.Serve(listener) }()
			t.Cleanup(func() {
				if err := web.Close(); err != nil {
					t.Error(err)
				}
				<-served
			})
		})
		get := func() (string, error) {
			c := http.Client{Timeout: time.Minute}
			defer c.CloseIdleConnections()
			response, err := c.Get("http://server/greeting")
			if err != nil {
				return "", err
			}
			b, err := io.ReadAll(response.Body)
			return string(b), errors.Join(err, response.Body.Close())
		}
		client.Do(func() {
			if _, err := os.Stat("/greeting"); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("Stat() of the server's file on the client = %v, want ErrNotExist", err)
			}
			if body, err := get(); body != "hello" || err != nil {
				t.Errorf("get() = %q, %v; want hello", body, err)
			}
			server.Cut()
			if body, err := get(); err == nil {
				t.Errorf("get() during the partition = %q, want an error", body)
			}
			server.Heal()
			if body, err := get(); body != "hello" || err != nil {
				t.Errorf("get() after Heal() = %q, %v; want hello", body, err)
			}
		})
		if took := time.Since(started); took < 30*time.Second || took > time.Minute {
			t.Errorf("the test took %v of virtual time, want 30s to 1m", took)
		}
	})
}

// failingTests returns tests that do not pass, with a part of their expected output.
func failingTests() map[string]struct {
	test func(t *testing.T, l *lab.Lab)
	want string
} {
	return map[string]struct {
		test func(t *testing.T, l *lab.Lab)
		want string
	}{
		"error": {func(t *testing.T, _ *lab.Lab) { t.Fatal("too late") }, "too late"},
		"panic": {func(*testing.T, *lab.Lab) { panic("oh") }, "node test panics: oh"},
		"panic after a reboot": {func(_ *testing.T, l *lab.Lab) {
			m := l.Machine("m", "10.0.0.1")
			l.Quiesce()
			m.Kill()
			l.Quiesce()
			m.Boot()
			m.Go(func() { panic("second process") })
			l.Quiesce()
		}, "second process"},
		"leak": {func(_ *testing.T, l *lab.Lab) {
			l.Machine("m", "10.0.0.1").Do(func() { go func() { select {} }() })
		}, "goroutines are still running"},
	}
}

// TestFailuresAreReported runs each failing test in a child process, and checks its output.
func TestFailuresAreReported(t *testing.T) {
	if name := os.Getenv("LAB_FAILS"); name != "" {
		lab.Test(t, failingTests()[name].test)
		return
	}
	for name, c := range failingTests() {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestFailuresAreReported$")
		cmd.Env = append(os.Environ(), "LAB_FAILS="+name)
		if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), c.want) {
			t.Errorf("test binary with LAB_FAILS=%s: error = %v, want a failure that prints %q; output:\n%s",
				name, err, c.want, out)
		}
	}
}
