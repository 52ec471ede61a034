package main_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"tribune/harness/lab"
)

// output collects the output of a command and its child.
type output struct{ lab.Output }

// await waits until a line was printed.
func (o *output) await(t *testing.T, line string) {
	t.Helper()
	eventually(t, line, func() error {
		if got := o.String(); !strings.Contains(got, line) {
			return fmt.Errorf("output = %q, want %q in it", got, line)
		}
		return nil
	})
}

// The scripts report that they are ready, and the signals that they receive; once: only the first.
const (
	listens        = `trap 'echo asked; kill -9 $! 2>/dev/null; exit 3' TERM; sleep 300 & echo up; wait`
	ignoresSignals = `trap '' TERM; echo up; sleep 300`
	once           = `trap 'trap "" TERM; echo asked; kill -9 $! 2>/dev/null; exit 3' TERM; sleep 300 & echo up; wait`
)

func TestSignalsReachChild(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a real process")
	}
	// The tests may have been started with some signals ignored, which child processes inherit.
	expected := make(chan os.Signal, 1)
	signal.Notify(expected, syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT)
	defer signal.Stop(expected)
	solo := single(t)
	for _, c := range []struct {
		name    string
		script  string
		signals []syscall.Signal
		want    string
		status  int
	}{
		{"a closed terminal", listens, []syscall.Signal{syscall.SIGHUP}, "up\nasked\n", 0},
		{"Ctrl-C", listens, []syscall.Signal{syscall.SIGINT}, "up\nasked\n", 0},
		{"Ctrl-\\", listens, []syscall.Signal{syscall.SIGQUIT}, "up\nasked\n", 0},
		{"an operator", listens, []syscall.Signal{syscall.SIGTERM}, "up\nasked\n", 0},
		{"an impatient operator", ignoresSignals, []syscall.Signal{syscall.SIGTERM, syscall.SIGINT}, "up\n", 0},
		{"a killed verb", once, []syscall.Signal{syscall.SIGKILL}, "up\nasked\n", -1},
	} {
		for _, verb := range [][]string{{"lock", "-child-exit-code", "jobs"}, {"watch", "-type", "nodes"}} {
			t.Run(verb[0]+" and "+c.name, func(t *testing.T) {
				var out output
				cmd := solo.command(append(verb, c.script)...)
				cmd.Stdout, cmd.Stderr = &out, &out
				cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // away from the terminal of the tests
				cmd.WaitDelay = hangTimeout                          // to detect remaining processes
				if err := cmd.Start(); err != nil {
					t.Fatal(err)
				}
				out.await(t, "up\n")
				for _, s := range c.signals {
					if err := cmd.Process.Signal(s); err != nil {
						t.Error(err)
					}
				}
				err := cmd.Wait()
				if errors.Is(err, exec.ErrWaitDelay) || cmd.ProcessState.ExitCode() != c.status || out.String() != c.want {
					t.Errorf("status, output = %d, %q (%v); want %d, %q",
						cmd.ProcessState.ExitCode(), out.String(), err, c.status, c.want)
				}
			})
		}
	}
}

// terminal opens a new terminal: the user's end, and the process's end.
func terminal(t *testing.T) (person, process *os.File) {
	t.Helper()
	person, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("there are no terminals here: %v", err)
	}
	if err := unix.IoctlSetPointerInt(int(person.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	n, err := unix.IoctlGetInt(int(person.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	if process, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|syscall.O_NOCTTY, 0); err != nil {
		t.Fatal(err)
	}
	return person, process
}

func TestChildKeepsTerminal(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a real process")
	}
	solo := single(t)
	for _, c := range []struct {
		name       string
		args       []string
		typed      string
		terminated bool // the tribune command gets a SIGTERM
		want       string
	}{
		{"the child reads its standard input", []string{"lock", "-pass-stdin", "jobs",
			`echo up; read x; echo "got $x"`}, "hello\n", false, "got hello"},
		{"the child reads the terminal", []string{"lock", "jobs", `echo up; read x </dev/tty; echo "got $x"`},
			"hello\n", false, "got hello"},
		{"the handler reads the terminal", []string{"watch", "-type", "nodes",
			`echo up; read x </dev/tty; echo "got $x"; exit 1`}, "hello\n", false, "got hello"},
		{"the child gets the keys", []string{"lock", "jobs",
			`trap '' TERM; trap 'echo interrupted; exit' INT; sh -c 'echo up; exec sleep 300'`}, "\x03", false, "interrupted"},
		{"all descendants are asked to end",
			[]string{"lock", "jobs", `trap : TERM; sh -c "` + listens + `"; echo "and ended"`}, "", true, "asked\nand ended"},
	} {
		t.Run(c.name, func(t *testing.T) {
			person, process := terminal(t)
			cmd := solo.command(c.args...)
			cmd.Stdin = process
			cmd.Stdout = process
			cmd.Stderr = process
			cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			_ = process.Close()
			var out output
			read := make(chan struct{})
			go func() {
				defer close(read)
				_, _ = io.Copy(&out, person) // returns an error once no process has the terminal
			}()
			stuck := time.AfterFunc(hangTimeout, func() { _ = cmd.Process.Kill() })
			defer stuck.Stop()
			out.await(t, "up\r\n")
			if _, err := io.WriteString(person, c.typed); err != nil {
				t.Error(err)
			}
			if c.terminated {
				if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
					t.Error(err)
				}
			}
			err := cmd.Wait()
			<-read
			_ = person.Close()
			if got := strings.ReplaceAll(out.String(), "\r\n", "\n"); !strings.Contains(got, c.want) {
				t.Errorf("%q, %v; want %q in it", got, err, c.want)
			}
		})
	}
}
