package main

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"tribune/sim/exercise/untested"
	"tribune/sim/explore"
	"tribune/sim/explore/worker"
)

// TestMain lets the test binary also act as the executor (the program under test) and as the command.
func TestMain(m *testing.M) {
	switch {
	case worker.Requested():
		if err := (fake{os.Args[2]}).search(os.Args[1]).Serve(context.Background()); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	case os.Getenv(asCommandEnv) != "":
		main()
	default:
		m.Run()
	}
}

// asCommandEnv is the environment variable that makes the test binary act as the command.
const asCommandEnv = "TEST_AS_COMMAND"

// fake is an explore.Subject in which a case is just its number, so that a test knows what a campaign must count; see
// wantComplete. Its behaviour is controlled by files in a directory:
//
//	limit      cases with a higher number wait until the limit is raised; without the file no case waits
//	waiting-N  is created when a case waits; N is the process ID of the command that started the executor
//	broken     every run is an error
//	huge       every run reaches a state whose name exceeds the maximum message size
//	passing    no case fails, and all reach the same state
//	gaps       with passing: all cases have one gap, and all but case 3 have another
type fake struct{ dir string }

func (f fake) search(build string) worker.Search[uint64] {
	return worker.Search[uint64]{
		Name: "fake.test", Build: build, Subject: f,
		Format: func(c uint64, comment string) []byte { return fmt.Appendf(nil, "%d # %s", c, comment) },
		Parse: func(text []byte) (uint64, error) {
			return strconv.ParseUint(strings.Fields(string(text))[0], 10, 64)
		},
		Shrink: func(_ context.Context, c uint64, cause string, _ time.Duration) (uint64, string, error) {
			return c % 10, "smallest " + cause, nil
		},
		Command: func(uint64, bool) string { return "fake run" },
	}
}

func (fake) Fresh(number uint64) uint64             { return number }
func (fake) Vary(number uint64, _, _ uint64) uint64 { return number }

func (f fake) Run(ctx context.Context, c uint64) (explore.Outcome, error) {
	for f.limit() < c {
		f.set(fmt.Sprint("waiting-", os.Getppid()), "")
		if err := sleep(ctx, 20*time.Millisecond); err != nil {
			return explore.Outcome{}, err
		}
	}
	switch {
	case f.has("broken"):
		return explore.Outcome{}, errors.New("cannot fork")
	case f.has("huge"):
		return explore.Outcome{Features: []string{strings.Repeat("x", 2<<20)}}, nil
	case f.has("passing"):
		return explore.Outcome{Features: []string{"the state"}, Gaps: f.gaps(c)}, nil
	case c%2 == 1:
		return explore.Outcome{Failure: fmt.Sprintf("<b>ends in %d</b>", c%10)}, nil
	}
	return explore.Outcome{Features: []string{fmt.Sprint("state ", c)}}, nil
}

func (f fake) gaps(c uint64) []untested.Gap {
	if !f.has("gaps") {
		return nil
	}
	gaps := []untested.Gap{{Subject: "put", Text: "no put succeeded", Accept: "this line"}}
	if c != 3 {
		gaps = append(gaps, untested.Gap{Subject: "luck"})
	}
	return gaps
}

func (f fake) has(name string) bool {
	_, err := os.Stat(filepath.Join(f.dir, name))
	return err == nil
}

func (f fake) set(name, text string) {
	file := filepath.Join(f.dir, name)
	temporary := fmt.Sprint(file, ".", time.Now().UnixNano())
	if os.WriteFile(temporary, []byte(text), 0o644) == nil { // an error means that the test has ended, or will time out
		_ = os.Rename(temporary, file)
	}
}

func (f fake) limit() uint64 {
	text, err := os.ReadFile(filepath.Join(f.dir, "limit"))
	if err != nil {
		return 1 << 63
	}
	n, _ := strconv.ParseUint(string(text), 10, 64)
	return n
}

// process is a running command.
type process struct {
	t    testing.TB
	cmd  *exec.Cmd
	done chan struct{}

	mu     sync.Mutex
	output bytes.Buffer
}

func startProcess(t testing.TB, cmd *exec.Cmd) *process {
	t.Helper()
	p := &process{t: t, cmd: cmd, done: make(chan struct{})}
	cmd.Stdout, cmd.Stderr = p, p
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // do not outlive a test that times out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		_ = cmd.Wait() // ProcessState has the status
		close(p.done)
	}()
	t.Cleanup(func() {
		p.kill()
		if t.Failed() {
			t.Logf("%v:\n%s", cmd.Args[1:], p)
		}
	})
	return p
}

func (p *process) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.output.Write(b)
}

func (p *process) String() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.output.String()
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill() // it may have exited
	<-p.done
}

func (p *process) exited() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// await waits for output that matches a pattern, and returns the last submatch.
func (p *process) await(pattern string) string {
	p.t.Helper()
	var match []string
	eventually(p.t, "output "+pattern, func() bool {
		done := p.exited()
		if match = regexp.MustCompile(pattern).FindStringSubmatch(p.String()); match == nil && done {
			p.t.Fatalf("%v exited without printing %q", p.cmd.Args[1:], pattern)
		}
		return match != nil
	})
	return match[len(match)-1]
}

// wantExit waits for the process to exit, and checks its status and output.
func (p *process) wantExit(status int, pattern string) {
	p.t.Helper()
	eventually(p.t, fmt.Sprint("the exit of ", p.cmd.Args[1:]), p.exited)
	if got := p.cmd.ProcessState.ExitCode(); got != status {
		p.t.Fatalf("%v: status %d, want %d", p.cmd.Args[1:], got, status)
	}
	p.await(pattern)
}

// eventually waits for a condition. It gives up only shortly before go test would, so that the logs are printed.
func eventually(t testing.TB, what string, done func() bool) {
	t.Helper()
	for !done() {
		if test, ok := t.(*testing.T); ok {
			if deadline, ok := test.Deadline(); ok && time.Until(deadline) < 10*time.Second {
				t.Fatalf("still waiting for %s", what)
			}
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// start starts the command in the fake's directory, with a build of the fake as its executor.
func (f fake) start(t testing.TB, build, options string) *process {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(self, append(strings.Fields(options), self, build, f.dir)...)
	cmd.Dir, cmd.Env = f.dir, append(os.Environ(), asCommandEnv+"=1")
	return startProcess(t, cmd)
}

// awaitBlocked waits until a case of the process waits for a higher limit.
func (f fake) awaitBlocked(p *process) {
	p.t.Helper()
	eventually(p.t, "a case beyond the limit", func() bool {
		if p.exited() {
			p.t.Fatalf("%v exited before any case blocked", p.cmd.Args[1:])
		}
		return f.has(fmt.Sprint("waiting-", p.cmd.Process.Pid))
	})
}

// wantComplete checks the results of the cases from 1 to n, a multiple of 10. Each even case has a state of its own,
// and the odd ones fail with five causes. So a case that is lost or counted twice changes a number.
func (f fake) wantComplete(p *process, n int) {
	t := p.t
	t.Helper()
	p.wantExit(exitFailed,
		fmt.Sprintf(`fake-test: %d cases in \S+; %d states reached, %[2]d cases kept; 5 findings`, n, n/2))
	text, err := os.ReadFile(filepath.Join(f.dir, "junit.xml"))
	var junit junitSuites
	if err := errors.Join(err, xml.Unmarshal(text, &junit)); err != nil || junit.Suite.Failures != 5 {
		t.Fatalf("JUnit results: %v; want 5 failures in\n%s", err, text)
	}
	for digit := 1; digit < 10; digit += 2 {
		cause := fmt.Sprintf("<b>ends in %d</b>", digit)
		file := p.await(fmt.Sprintf(`\n  %d cases: %s\n    fake run (\S+)`, n/10, cause))
		want := fmt.Sprintf("%d # smallest %s", digit, cause)
		if got, err := os.ReadFile(filepath.Join(f.dir, file)); err != nil || string(got) != want {
			t.Errorf("%s = %q, %v, want %q", file, got, err, want)
		}
	}
}
