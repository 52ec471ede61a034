package lab_test

import (
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness/lab"
)

func TestMain(m *testing.M) {
	_ = os.Setenv(ownProxy, ownProxyValue) // TestShellVariables fails without it
	lab.Main(m)
}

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

func TestSeeds(t *testing.T) {
	if os.Getenv("LAB_DRAWS") != "" {
		lab.Test(t, func(t *testing.T, _ *lab.Lab) { t.Log("drew", rand.Uint64()) })
		return
	}
	run := func(args ...string) (draws []string, output string) {
		cmd := exec.CommandContext(t.Context(), os.Args[0], append([]string{"-test.v", "-test.run=^TestSeeds$"}, args...)...)
		cmd.Env = append(os.Environ(), "LAB_DRAWS=1")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("test binary with %q: %v\n%s", args, err, out)
		}
		return regexp.MustCompile(`drew \d+`).FindAllString(string(out), -1), string(out)
	}
	counted, output := run("-test.count=3")
	if len(slices.Compact(slices.Sorted(slices.Values(counted)))) != 3 || strings.Contains(output, "real time") {
		t.Fatalf("with -count=3 the output is\n%s\nwant three different numbers, and no warning", output)
	}
	if got, _ := run("-lab.seeds", "2..3"); !slices.Equal(got, counted[1:]) {
		t.Errorf("with -lab.seeds 2..3 the test %q, want %q", got, counted[1:])
	}
	const warning = "real time on the real machine: TestChildArgs\n"
	if _, output := run("-test.run=^TestSeeds$|^TestChildArgs$"); !strings.Contains(output, warning) {
		t.Errorf("with a test that does not call lab.Test the output is\n%s\nwant it to contain %q", output, warning)
	}
}
