package rexec_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"tribune/harness/lab"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/system"
	"tribune/impl/host"
	"tribune/impl/local/rexec"
	"tribune/sim/simdisk"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

const session = "adf4238a-882b-9ddc-4a9d-5b6758e4159e"

// store is a fake key/value store with one session. It also holds the runner under test.
type store struct {
	*testing.T
	mu           sync.Mutex
	entries      map[string]api.DirEntry
	written      []string // "KEY VALUE", with KEY relative to p/SESSION/n1/
	followersLag bool     // servers other than the leader have no data yet
	sessionEnded bool
	downUntil    time.Time // writes fail before this time
	command      func(context.Context, system.Command) (int, error)
	disk         *simdisk.Disk
	runner       *rexec.Runner
}

func (s *store) KVGet(_ context.Context, r api.KVRequest) (resp api.KVResponse, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e, ok := s.entries[r.Key]; ok && !(s.followersLag && r.AllowStale) {
		resp.Entries = append(resp.Entries, &e)
	}
	return resp, nil
}

func (s *store) KVApply(ctx context.Context, r api.KVApplyRequest) (api.KVApplyResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if ctx.Err() != nil {
		return api.KVApplyResponse{}, ctx.Err()
	}
	if time.Now().Before(s.downUntil) {
		return api.KVApplyResponse{}, fault.New(fault.NoLeader, fault.TextNoLeader)
	}
	if r.Op != api.KVLock || r.Entry.Session != session {
		s.Errorf("KVApply(%+v), want a lock by session %s", r, session)
	}
	if !s.sessionEnded {
		s.written = append(s.written, strings.TrimPrefix(r.Entry.Key, "p/"+session+"/n1/")+" "+string(r.Entry.Value))
	}
	return api.KVApplyResponse{OK: !s.sessionEnded}, nil
}

func (s *store) endSession() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sessionEnded = true
}

// withStore runs f on a simulated machine, with a job that the session has locked.
func withStore(t *testing.T, job any, f func(s *store)) {
	t.Helper()
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		m := l.Machine("n1", "10.0.0.1")
		m.Enter()
		for _, file := range []string{"/data/x", "/usr/bin/env"} {
			if err := errors.Join(system.MakeDir(path.Dir(file), 0o700), os.WriteFile(file, nil, 0o700)); err != nil {
				t.Fatal(err)
			}
		}
		jobJSON, err := json.Marshal(job)
		if err != nil {
			t.Fatal(err)
		}
		key := path.Join("p", session, "job")
		s := &store{T: t, disk: m.Disk(), entries: map[string]api.DirEntry{key: {Key: key, Value: jobJSON,
			Session: session}}}
		l.Commands = func(ctx context.Context, c system.Command) (int, error) { return s.command(ctx, c) }
		s.runner = rexec.New(rexec.Config{Node: "n1", Dir: "/data", KV: s, Logger: slog.New(slog.DiscardHandler)})
		f(s)
		s.runner.Close()
	})
}

// deliver passes an event to the runner, waits for an hour of virtual time, and returns all writes so far.
func (s *store) deliver(payload string) []string {
	s.runner.Handle(api.UserEvent{Name: rexec.EventName, Payload: []byte(payload)})
	time.Sleep(time.Hour)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.written
}

const validCall = `{"Prefix":"p","Session":"` + session + `"}`

func (s *store) checkWrites(got []string, want ...string) {
	s.Helper()
	if !slices.Equal(got, want) {
		s.Errorf("Handle() wrote %q, want %q", got, want)
	}
}

func TestRunJob(t *testing.T) {
	for _, c := range []struct {
		job  rexec.Job
		args []string
	}{
		{rexec.Job{Command: "echo a | wc"}, []string{"/bin/sh", "-c", "echo a | wc"}},
		{rexec.Job{Args: []string{"echo", "a"}}, []string{"echo", "a"}},
		{rexec.Job{Script: []byte("echo a")}, []string{"/bin/sh", "/data/rexec-" + session}},
		{rexec.Job{Script: []byte("#!/bin/python")}, []string{"/bin/python", "/data/rexec-" + session}},
		{rexec.Job{Script: []byte("#! /usr/bin/env\tpython -u \n...")}, []string{"/usr/bin/env", "python -u",
			"/data/rexec-" + session}},
		{rexec.Job{Script: []byte("#!\n")}, []string{"/bin/sh", "/data/rexec-" + session}},
		{rexec.Job{Script: []byte("\x7fELF\x00\n")}, []string{"/data/rexec-" + session}},
	} {
		withStore(t, c.job, func(s *store) {
			s.followersLag = true
			s.command = func(_ context.Context, command system.Command) (int, error) {
				if !slices.Equal(command.Args, c.args) {
					s.Errorf("job %+v ran the command %q, want %q", c.job, command.Args, c.args)
				}
				if b, err := host.ReadFile(s.disk, c.args[len(c.args)-1]); c.job.Script != nil &&
					(err != nil || string(b) != string(c.job.Script)) {
					s.Errorf("script file = %q, %v; want %q", b, err, c.job.Script)
				}
				_, err := fmt.Fprint(command.Stdout, "out")
				return 7, errors.Join(err, func() error { _, err := fmt.Fprint(command.Stderr, "err"); return err }())
			}
			s.checkWrites(s.deliver(validCall), "ack ", "out/00000 outerr", "exit 7")
			if left, err := s.disk.ReadDir("/data"); err != nil || len(left) > 1 {
				s.Errorf("ReadDir(/data) after the job = %v, %v; want no script left, only the file x", left, err)
			}
		})
	}
}

// TestRunScript runs real scripts, in data directories with unusual names.
func TestRunScript(t *testing.T) {
	t.Chdir(t.TempDir())
	run := func(dir string, script string) []string {
		jobJSON, err := json.Marshal(rexec.Job{Script: []byte(script)})
		if err != nil {
			t.Fatal(err)
		}
		key := path.Join("p", session, "job")
		s := &store{T: t, entries: map[string]api.DirEntry{key: {Key: key, Value: jobJSON, Session: session}}}
		s.runner = rexec.New(rexec.Config{Node: "n1", Dir: dir, KV: s, Logger: slog.New(slog.DiscardHandler)})
		defer s.runner.Close()
		s.runner.Handle(api.UserEvent{Name: rexec.EventName, Payload: []byte(validCall)})
		for started := time.Now(); time.Since(started) < time.Minute; time.Sleep(10 * time.Millisecond) {
			s.mu.Lock()
			written := slices.Clone(s.written)
			s.mu.Unlock()
			if n := len(written); n > 0 && strings.HasPrefix(written[n-1], "exit") {
				return written
			}
		}
		t.Fatalf("no exit status of script %q was written within a minute", script)
		return nil
	}
	for _, dir := range []string{".", "data", "a b", "-c", "$(exit 3); '", t.TempDir() + "/a b"} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		for script, output := range map[string]string{"printf %s hello": "hello",
			"#!/bin/sh -e\nfalse\nprintf %s hello": "", "#!/usr/bin/env cat": "#!/usr/bin/env cat"} {
			want := []string{"ack ", "out/00000 " + output, "exit 0"}
			if output == "" {
				want = []string{"ack ", "exit 1"}
			}
			if got := run(dir, script); !slices.Equal(got, want) {
				t.Errorf("Dir %q: Handle(script %q) wrote %q, want %q", dir, script, got, want)
			}
		}
	}
}

func TestNewRemovesOldScripts(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"rexec-" + session, "rexec-other", "node-id"} {
		if err := os.WriteFile(path.Join(dir, name), []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	rexec.New(rexec.Config{Node: "n1", Dir: dir, Logger: slog.New(slog.DiscardHandler)}).Close()
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 || left[0].Name() != "node-id" {
		t.Errorf("ReadDir() after New() = %v, %v; want only node-id", left, err)
	}
}

func TestOutputChunks(t *testing.T) {
	withStore(t, rexec.Job{Command: "x", Wait: 10 * time.Second}, func(s *store) {
		s.command = func(_ context.Context, c system.Command) (int, error) {
			for _, step := range []struct {
				text string
				wait time.Duration
			}{{"a", 0}, {"b", 100 * time.Millisecond}, {"c", 5 * time.Second}, {"d", 25 * time.Second},
				{strings.Repeat("e", 5000), 0}, {"f", 0}} {
				time.Sleep(step.wait)
				if _, err := fmt.Fprint(c.Stdout, step.text); err != nil {
					return 0, err
				}
			}
			return 0, nil
		}
		got := s.deliver(validCall)
		s.checkWrites(got[:5], "ack ", "out/00000 ab", "out/00001 c", "out/00002 ", "out/00003 ")
		var tail strings.Builder // the chunk boundaries depend on the pipe
		for _, chunk := range got[5 : len(got)-1] {
			_, text, _ := strings.Cut(chunk, " ")
			tail.WriteString(text)
		}
		if want := "d" + strings.Repeat("e", 5000) + "f"; tail.String() != want {
			s.Errorf("Handle() wrote final chunks %.20q (%d bytes), want %.20q (%d bytes)",
				tail.String(), tail.Len(), want, len(want))
		}
	})
}

func TestStatusOfFailedStart(t *testing.T) {
	withStore(t, rexec.Job{Args: []string{"/none/x"}}, func(s *store) {
		s.checkWrites(s.deliver(validCall), "ack ", "out/00000 fork/exec /none/x: no such file or directory", "exit 255")
	})
	withStore(t, rexec.Job{}, func(s *store) {
		s.checkWrites(s.deliver(validCall), "ack ", "out/00000 the job has no command", "exit 255")
	})
	withStore(t, rexec.Job{Script: []byte("x")}, func(s *store) {
		removeRule := s.disk.Fail(simdisk.FailRule{Op: "write"})
		s.checkWrites(s.deliver(validCall), "ack ", "out/00000 write /data/rexec-"+session+": input/output error",
			"exit 255")
		removeRule()
		if left, err := s.disk.ReadDir("/data"); err != nil || len(left) > 1 {
			s.Errorf("ReadDir(/data) after the job = %v, %v; want no script left, only the file x", left, err)
		}
	})
}

func TestInvalidCallOrJobIsIgnored(t *testing.T) {
	for _, payload := range []string{"no JSON", `{}`, `{"Prefix":"p","Session":"../../etc"}`,
		`{"Prefix":"other","Session":"` + session + `"}`} {
		withStore(t, rexec.Job{Command: "x"}, func(s *store) { s.checkWrites(s.deliver(payload)) })
	}
	withStore(t, rexec.Job{Command: "x"}, func(s *store) {
		for k, e := range s.entries {
			e.Session = "" // an unlocked job, which any client may have written
			s.entries[k] = e
		}
		s.checkWrites(s.deliver(validCall))
	})
	withStore(t, "no job", func(s *store) { s.checkWrites(s.deliver(validCall)) })
}

// cancel does what a client does to kill the job of a session.
func (s *store) cancel(session string) {
	s.endSession()
	s.runner.Handle(api.UserEvent{Name: rexec.EventName, Payload: []byte(`{"CancelSession":"` + session + `"}`)})
}

func TestCommandOutlastsItsSession(t *testing.T) {
	for name, output := range map[string]string{"silent": "", "talkative": strings.Repeat("x", 10<<10)} {
		withStore(t, rexec.Job{Command: "upgrade", Wait: time.Second}, func(s *store) {
			finished := false
			s.command = func(ctx context.Context, c system.Command) (int, error) {
				s.cancel("another session")
				for range 100 {
					time.Sleep(time.Second)
					if _, err := fmt.Fprint(c.Stdout, output); err != nil {
						return 0, err
					}
				}
				finished = ctx.Err() == nil
				return 0, nil
			}
			s.checkWrites(s.deliver(validCall), "ack ")
			s.runner.Close()
			if !finished {
				s.Errorf("a %s command was killed after its session had ended, want it to finish", name)
			}
		})
	}
}

func TestCancellationOrCloseKillsCommand(t *testing.T) {
	for name, stop := range map[string]func(*store){"the job was canceled": func(s *store) { s.cancel(session) },
		"the runner was closed": func(s *store) { s.runner.Close() }} {
		withStore(t, rexec.Job{Command: "x", Wait: time.Second}, func(s *store) {
			var killed time.Time
			s.command = func(ctx context.Context, c system.Command) (int, error) {
				for ctx.Err() == nil { // endless output
					_, _ = fmt.Fprint(c.Stdout, "x") // fails once the command is killed
					time.Sleep(time.Millisecond)
				}
				killed = time.Now()
				return 0, ctx.Err()
			}
			start := time.Now()
			time.AfterFunc(30*time.Second, func() { stop(s) })
			got := s.deliver(validCall)
			s.runner.Close()
			if elapsed := killed.Sub(start); elapsed < 30*time.Second || elapsed > 35*time.Second {
				s.Errorf("%s: command killed after %v, want 30s to 35s", name, elapsed)
			}
			if last := got[len(got)-1]; strings.HasPrefix(last, "exit") {
				s.Errorf("%s: last write = %q, want no exit status", name, last)
			}
			s.checkWrites(s.deliver(validCall)[len(got):]) // a closed runner runs nothing
		})
	}
}

func TestCommandOutlastsOutage(t *testing.T) {
	const outage = time.Minute
	for _, sessionEnds := range []bool{false, true} {
		withStore(t, rexec.Job{Command: "upgrade"}, func(s *store) {
			s.command = func(ctx context.Context, c system.Command) (int, error) {
				start := time.Now()
				s.mu.Lock()
				s.downUntil = start.Add(outage)
				s.sessionEnded = sessionEnds
				s.mu.Unlock()
				for range 1000 {
					fmt.Fprintf(c.Stdout, "%1000s", "")
				}
				if took := time.Since(start); took > time.Second {
					s.Errorf("printing 1 MB during an outage took %v, want at most 1s", took)
				}
				time.Sleep(2 * outage)
				if ctx.Err() != nil {
					s.Errorf("the command was killed (session ended: %t), want it to finish", sessionEnds)
				}
				return 7, nil
			}
			written := s.deliver(validCall)
			if sessionEnds {
				s.checkWrites(written, "ack ")
				return
			}
			got := strings.Join(strings.Fields(strings.Join(written, " ")), " ")
			if !strings.Contains(got, "bytes of output were dropped") || !strings.HasSuffix(got, "exit 7") {
				s.Errorf("Handle() wrote %q, want a note on dropped output, and exit 7", got)
			}
		})
	}
}
