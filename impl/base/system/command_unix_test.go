//go:build unix

package system_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"tribune/impl/base/system"
)

func sh(script string) system.Command { return system.Command{Args: []string{"sh", "-c", script}} }

func TestRunCommand(t *testing.T) {
	var out, stderr bytes.Buffer
	c := sh("cat; echo $NAME; echo oops >&2; exit 3")
	c.Env = []string{"NAME=me"}
	c.Stdin = strings.NewReader("in\n")
	c.Stdout = &out
	c.Stderr = &stderr
	status, err := system.Run(t.Context(), c)
	if err != nil || status != 3 || out.String() != "in\nme\n" || stderr.String() != "oops\n" {
		t.Errorf("Run() = %d, %v with the output %q, %q; want 3 with \"in\\nme\\n\", \"oops\\n\"",
			status, err, out.String(), stderr.String())
	}
}

func TestRunErrors(t *testing.T) {
	if _, err := system.Run(t.Context(), system.Command{Args: []string{"no-such-command"}}); !errors.Is(
		err, exec.ErrNotFound) {
		t.Errorf("Run(no-such-command) = %v, want %v", err, exec.ErrNotFound)
	}
	if _, err := system.Run(t.Context(), system.Command{}); err == nil {
		t.Error("Run without arguments = nil, want an error")
	}
	if _, err := system.Run(t.Context(), sh("kill -9 $$")); err == nil {
		t.Error("Run of a killed command = nil, want an error")
	}
}

func TestBackgroundProcessOutlivesRun(t *testing.T) {
	// The background process holds the output open until Run has returned, and then writes more than a pipe holds.
	const script = `cd "$DIR"; echo up; (until [ -e go ]; do sleep 0.1; done; seq 30000 && echo >&2 && : >end) & exit %d`
	for _, want := range []int{0, 3} {
		var out bytes.Buffer
		dir := t.TempDir()
		c := sh(fmt.Sprintf(script, want))
		c.Env = []string{"DIR=" + dir}
		c.Stdout, c.Stderr = &out, io.Discard
		c.Grace = time.Hour // does not apply to the background process
		status, err := system.Run(t.Context(), c)
		if err := os.WriteFile(filepath.Join(dir, "go"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		for start := time.Now(); ; time.Sleep(10 * time.Millisecond) {
			if _, err := os.Stat(filepath.Join(dir, "end")); err == nil {
				break
			}
			if time.Since(start) > time.Minute {
				t.Fatal("no file from the background process a minute after Run() returned, want it to keep running")
			}
		}
		if err != nil || status != want || out.String() != "up\n" {
			t.Errorf("Run = %d, %v with output %q, want %d with \"up\\n\"", status, err, &out, want)
		}
	}
}

func TestRunReturnsAtDeadlineDespiteChild(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	var out bytes.Buffer
	c := sh("sleep 60 & wait")
	c.Stdout = &out // held open by the child
	start := time.Now()
	if _, err := system.Run(ctx, c); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Run past its deadline = %v, want %v", err, context.DeadlineExceeded)
	}
	if took := time.Since(start); took > 30*time.Second {
		t.Errorf("Run() took %v, want at most 30s", took)
	}
}

func TestRunKillsDescendants(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c := sh("(echo up; sleep 600) & wait")
	c.Stdout = w
	readErr := make(chan error, 1)
	go func() {
		_, err := io.ReadFull(r, make([]byte, len("up\n")))
		cancel()
		_, errRest := io.ReadAll(r) // returns when no process holds the pipe open any longer
		readErr <- errors.Join(err, errRest)
	}()
	if _, err := system.Run(ctx, c); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled Run = %v, want %v", err, context.Canceled)
	}
	if err := errors.Join(w.Close(), r.SetReadDeadline(time.Now().Add(time.Minute))); err != nil {
		t.Fatal(err)
	}
	if err := <-readErr; err != nil {
		t.Errorf("reading the output after Run returned: %v; want EOF, since the shell's child is dead", err)
	}
}

func TestGrace(t *testing.T) {
	for _, c := range []struct {
		script string
		force  bool
		want   string
		status int
		err    error
	}{
		{"trap 'echo bye; exit 0' TERM; sh -c 'echo up; exec sleep 60' & wait", false, "up\nbye\n", 0, nil},
		{"trap 'echo bye; exit 3' TERM; sh -c 'echo up; exec sleep 60' & wait", false, "up\nbye\n", 3, nil},
		{"echo up; sleep 60", false, "up\n", 0, context.Canceled},
		{"trap '' TERM; echo up; sleep 60", false, "up\n", 0, context.Canceled}, // it ignores the signal
		{"trap '' TERM; echo up; sleep 60", true, "up\n", 0, context.Canceled},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		out := &notifyWriter{onWrite: cancel}
		command := sh(c.script)
		force := make(chan struct{})
		command.Stdout = out
		command.Grace = 500 * time.Millisecond
		if c.err == nil || c.force { // the grace period must not expire, however slow the machine is
			command.Grace = 5 * time.Minute
		}
		command.Hurry = force
		if c.force {
			close(force)
		}
		start := time.Now()
		status, err := system.Run(ctx, command)
		if !errors.Is(err, c.err) || status != c.status || out.buf.String() != c.want {
			t.Errorf("Run(%q) = %d, %v with the output %q; want %d, %v with %q",
				c.script, status, err, out.buf.String(), c.status, c.err, c.want)
		}
		if took := time.Since(start); took > 30*time.Second {
			t.Errorf("Run(%q) took %v, want at most 30s", c.script, took)
		}
	}
}

// notifyWriter keeps the data written to it, and calls onWrite after each write.
type notifyWriter struct {
	buf     bytes.Buffer // not embedded: io.Copy would call its ReadFrom and bypass Write
	onWrite func()
}

func (w *notifyWriter) Write(b []byte) (int, error) {
	defer w.onWrite()
	return w.buf.Write(b)
}

func TestLinger(t *testing.T) {
	// In each script, a process below the shell prints "up". The shell itself ends at once on SIGTERM.
	const (
		slow   = `(trap 'sleep 0.3; echo clean; exit' TERM; echo up; while :; do sleep 0.05; done) & wait`
		hung   = `(trap '' TERM; echo up; read line <"$FIFO"; echo survived) & wait`
		daemon = `(echo up; read line <"$FIFO"; echo survived) &`

		survives = "returned\nsurvived\n"
	)
	for _, c := range []struct {
		name, script string
		linger       time.Duration
		stop, hurry  bool
		want         string // the further lines of the process, and "returned" where Run returns
		err          string
	}{
		{name: "slow", script: slow, linger: time.Hour, stop: true, want: "clean\nreturned\n", err: "context canceled"},
		{name: "hung", script: hung, linger: time.Millisecond, stop: true, want: survives, err: "still running"},
		{name: "hurried", script: hung, linger: time.Hour, stop: true, hurry: true, want: "returned\n", err: "context canceled"},
		{name: "normal end", script: daemon, linger: time.Hour, want: survives, err: "<nil>"},
		{name: "killed without a stop", script: daemon + " kill -9 $$", linger: time.Hour, want: survives, err: "killed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			fifo, release := newFIFO(t)
			r, w, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			hurry := make(chan struct{})
			command := sh(c.script)
			command.Env = []string{"FIFO=" + fifo}
			command.Stdout = w
			command.Grace, command.Linger, command.Hurry = time.Hour, c.linger, hurry
			result := make(chan error, 1)
			go func() {
				_, err := system.Run(ctx, command)
				fmt.Fprintln(w, "returned")
				result <- errors.Join(err, w.Close())
			}()
			var got strings.Builder
			for lines := bufio.NewScanner(r); lines.Scan(); { // ends when no process holds the pipe open
				switch line := lines.Text(); {
				case line == "up" && c.stop:
					stop()
					if c.hurry {
						time.AfterFunc(300*time.Millisecond, func() { close(hurry) }) // normally after the shell's end
					}
				case line == "returned":
					release()
					fallthrough
				case line != "up":
					got.WriteString(line + "\n")
				}
			}
			err = <-result
			if got.String() != c.want || !strings.Contains(fmt.Sprint(err), c.err) {
				t.Errorf("Run(%q) = %v, and the order of events is %q; want %s and %q", c.script, err, &got, c.err, c.want)
			}
		})
	}
}

// newFIFO returns the name of a pipe, from which a process can read a line once release has been called.
func newFIFO(t *testing.T) (name string, release func()) {
	t.Helper()
	name = filepath.Join(t.TempDir(), "fifo")
	if err := syscall.Mkfifo(name, 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(name, os.O_RDWR, 0) // unlike O_WRONLY, this does not wait for a reader
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return name, func() { fmt.Fprintln(f) }
}
