package sim_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"syscall"
	"time"

	"tribune/impl/host"
	"tribune/sim"
	"tribune/sim/trace"
)

// waitForStop is a program that runs until it is stopped.
func waitForStop(ctx context.Context, _ host.Host, _ *slog.Logger) error {
	<-ctx.Done()
	return nil
}

// secondsCounter returns a program that increments count every second.
func secondsCounter(count *int) sim.Program {
	return func(context.Context, host.Host, *slog.Logger) error {
		for range time.Tick(time.Second) {
			*count++
		}
		return nil
	}
}

var errBroken = errors.New("broken")

// exit tests that the return of a program ends its process.
func exit(s *fixture) {
	n := s.node("n")
	if n.Running() || n.Starts() != 0 || n.Err() != nil {
		s.errorf("new node: Running(), Starts(), Err() = %t, %d, %v; want false, 0, nil", n.Running(), n.Starts(), n.Err())
	}
	n.Wait()
	count := 0
	n.Start(func(context.Context, host.Host, *slog.Logger) error {
		go secondsCounter(&count)(nil, nil, nil)
		time.AfterFunc(6*time.Second, func() { count = 1000 })
		time.Sleep(5*time.Second + time.Millisecond)
		return errBroken
	})
	if !n.Running() || s.Node("n") != n || s.Node("m") != nil {
		s.errorf("Running(), Node(n), Node(m) = %t, %p, %p; want true, %p, nil", n.Running(), s.Node("n"), s.Node("m"), n)
	}
	n.Wait()
	if s.Now() != 5*time.Second+time.Millisecond || n.Running() || !errors.Is(n.Err(), errBroken) {
		s.errorf("Running(), Err() = %t, %v; want false and the program's error at 5.001s", n.Running(), n.Err())
	}
	time.Sleep(10 * time.Second)
	if count != 5 {
		s.errorf("count 10s after the exit = %d, want 5", count)
	}
	n.Start(func(context.Context, host.Host, *slog.Logger) error { return nil })
	n.Wait()
	if n.Err() != nil || n.Starts() != 2 {
		s.errorf("Err(), Starts() = %v, %d; want nil, 2", n.Err(), n.Starts())
	}
	n.Start(waitForStop)
	defer func() {
		if recover() == nil {
			s.errorf("Start() on a running node returned, want a panic")
		}
	}()
	n.Start(waitForStop)
}

// stop tests that a process shuts down gracefully on request, or that Stop reports a timeout.
func stop(s *fixture) {
	n := s.node("n")
	s.must(n.Stop(time.Second)) // without a process
	n.Start(func(ctx context.Context, _ host.Host, _ *slog.Logger) error {
		<-ctx.Done()
		time.Sleep(3 * time.Second)
		return errBroken
	})
	if err := n.Stop(time.Second); !errors.Is(err, sim.ErrStopTimeout) || !n.Running() || s.Now() != time.Second {
		s.errorf("Running(), Stop() = %t, %v; want true and ErrStopTimeout after 1s", n.Running(), err)
	}
	if err := n.Stop(time.Minute); !errors.Is(err, errBroken) || n.Running() || s.Now() != 3*time.Second {
		s.errorf("Running(), Stop() = %t, %v; want false and the program's error at 3s", n.Running(), err)
	}
	n.Start(waitForStop)
	s.After(time.Second, n.Kill)
	n.Pause()
	if err := n.Stop(time.Minute); err != nil || s.Now() != 4*time.Second {
		s.errorf("Stop() of a paused process that is killed = %v, want nil at 4s", err)
	}
}

// stopSignal tests that SIGSTOP pauses a process until SIGCONT, however often each is sent.
func stopSignal(s *fixture) {
	n := s.node("n")
	n.Start(waitForStop)
	for i, signal := range []syscall.Signal{syscall.SIGCONT, syscall.SIGSTOP, syscall.SIGSTOP, syscall.SIGCONT} {
		n.Signal(signal)
		if want := signal == syscall.SIGSTOP; !n.Running() || n.Paused() != want {
			s.errorf("step %d, after Signal(%v): Running(), Paused() = %t, %t; want true, %t",
				i, signal, n.Running(), n.Paused(), want)
		}
	}
}

// startWriter starts a program that writes and syncs one file, writes another without a sync, and
// locks a third. It returns when the program holds the lock.
func startWriter(s *fixture, n *sim.Node) {
	done := make(chan struct{})
	n.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		defer s.errorf("the writer's deferred function ran, want the process to end without running it")
		if err := host.ReplaceFile(h.FS(), "synced", []byte("synced")); err != nil {
			return err
		}
		f, err := h.FS().OpenFile("written", os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		if _, err := f.Write([]byte("written")); err != nil {
			return err
		}
		if _, err := h.FS().Lock("lock"); err != nil {
			return err
		}
		close(done)
		<-ctx.Done()
		return nil
	})
	<-done
}

// kill tests that written files remain, that peers see the connection end, and that file locks are
// released.
func kill(s *fixture) {
	n, peer := s.node("n"), s.node("peer")
	ended := connect(s, n, peer)
	n.Kill()
	select {
	case <-ended:
	case <-time.After(time.Second):
		s.errorf("the peer's Read() still blocks 1s after Kill(), want an error")
	}
	for range 10 {
		startWriter(s, n)
		n.Kill()
		n.Kill() // has no effect
		for _, name := range []string{"synced", "written"} {
			if b, err := host.ReadFile(n.Disk(), name); err != nil || string(b) != name {
				s.errorf("ReadFile(%q) = %q, %v; want %[1]q", name, b, err)
			}
		}
	}
}

// powerFailure tests that synced files remain, that others may be lost, and that peers receive nothing.
func powerFailure(s *fixture) {
	n, peer := s.node("n"), s.node("peer")
	ended := connect(s, n, peer)
	n.Crash()
	if n.Running() {
		s.errorf("Running() = true after Crash(), want false")
	}
	time.Sleep(time.Minute)
	select {
	case <-ended:
		s.errorf("the peer's Read() returned after Crash(), want it to block: a host without power sends nothing")
	default:
	}
	lost, kept := 0, 0
	for range 40 {
		startWriter(s, n)
		n.Crash()
		if b, err := host.ReadFile(n.Disk(), "synced"); err != nil || string(b) != "synced" {
			s.errorf("ReadFile(synced) after Crash() = %q, %v; want \"synced\", nil", b, err)
		}
		switch b, err := host.ReadFile(n.Disk(), "written"); {
		case errors.Is(err, fs.ErrNotExist) || err == nil && len(b) == 0:
			lost++
		case err == nil && string(b) == "written":
			kept++
		case err != nil || !strings.HasPrefix("written", strings.TrimRight(string(b), "\x00")):
			s.errorf("ReadFile(written) after Crash() = %q, %v; want a prefix of \"written\", then only zeros", b, err)
		}
		s.must(n.Disk().RemoveAll("written"))
		s.must(n.Disk().SyncDir("/"))
		n.Crash() // a power failure without a process
	}
	if lost == 0 || kept == 0 {
		s.errorf("the unsynced file was lost %d times and kept %d times, want each at least once", lost, kept)
	}
	for _, want := range []string{"n power failure\n", "n lost the file /written (its directory was not synced since)\n"} {
		if lifecycle := s.lines(trace.Life); !strings.Contains(lifecycle, want) {
			s.errorf("lifecycle events:\n%s\nwant them to contain %q", lifecycle, want)
		}
	}
}

// connect connects peer to a program on n. The channel receives the time at which the peer's
// connection ends.
func connect(s *fixture, n, peer *sim.Node) <-chan time.Duration {
	accepted, ended := make(chan struct{}), make(chan time.Duration, 1)
	n.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		l, err := h.Network().Listen(ctx, "tcp", ":80")
		if err != nil {
			return err
		}
		if _, err := l.Accept(); err != nil {
			return err
		}
		close(accepted)
		<-ctx.Done()
		return nil
	})
	peer.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		time.Sleep(time.Second)
		conn, err := h.Network().Dial(ctx, "tcp", "n:80")
		if err != nil {
			return err
		}
		_, err = conn.Read(make([]byte, 1))
		ended <- s.Now()
		if err == nil || errors.Is(err, syscall.ETIMEDOUT) {
			s.errorf("Read() = %v, want an error other than ETIMEDOUT", err)
		}
		return err
	})
	<-accepted
	return ended
}

// pause tests that no goroutine of a paused process runs, and that overdue timers fire when it
// resumes.
func pause(s *fixture) {
	n, m := s.node("n"), s.node("m")
	var count, otherCount int
	var firedAt time.Duration
	n.Start(func(context.Context, host.Host, *slog.Logger) error {
		time.AfterFunc(20*time.Second, func() { firedAt = s.Now() })
		return secondsCounter(&count)(nil, nil, nil)
	})
	m.Start(secondsCounter(&otherCount))
	time.Sleep(10*time.Second + time.Millisecond)
	resumeFirst, resumeSecond := n.Pause(), n.Pause()
	time.AfterFunc(20*time.Second, resumeFirst) // the second pause is still active
	time.Sleep(30 * time.Second)
	if count != 10 || otherCount != 40 || firedAt != 0 || !n.Running() {
		s.errorf("during the pause: counts = %d, %d, timer fired at %v, Running() = %t; want 10, 40, 0s (not yet), true",
			count, otherCount, firedAt, n.Running())
	}
	resumeFirst() // has no effect
	if !n.Paused() {
		s.errorf("Paused() = false after resuming one of two pauses twice, want true")
	}
	resumeSecond()
	time.Sleep(10 * time.Second)
	// Of the ticks during the pause, at most two count: one that was delivered and one that was buffered.
	if count < 20 || count > 22 || otherCount != 50 || firedAt != 40*time.Second+time.Millisecond {
		s.errorf("after the pause: counts = %d, %d, timer fired at %v; want 20 to 22, 50, 40.001s",
			count, otherCount, firedAt)
	}
	resumeOld := n.Pause()
	if n.Kill(); n.Running() {
		s.errorf("Running() = true after Kill() of a paused process, want false")
	}
	n.Pause() // has no effect without a process
	// The next process does not inherit the pause of the killed one.
	n.Start(secondsCounter(&count))
	count = 0
	time.Sleep(5*time.Second + time.Millisecond)
	if count != 5 {
		s.errorf("the next process counted to %d, want 5", count)
	}
	n.Pause()
	if resumeOld(); !n.Paused() {
		s.errorf("Paused() = false after resuming a pause of the previous process, want true")
	}
}

// panics tests that a panic ends its process within a second, and ends no other process.
func panics(s *fixture) {
	n, m := s.node("n"), s.node("m")
	count := 0
	m.Start(secondsCounter(&count))
	n.Start(func(ctx context.Context, _ host.Host, _ *slog.Logger) error {
		go func() {
			time.Sleep(time.Minute)
			panic("test panic")
		}()
		return waitForStop(ctx, nil, nil)
	})
	n.Wait()
	var panicked *sim.PanicError
	if err := n.Err(); !errors.As(err, &panicked) || !strings.Contains(panicked.Text, "test panic") || !m.Running() {
		s.errorf("Err() = %v, other node running: %t; want the panic, and true", err, m.Running())
	}
	if now := s.Now(); now < time.Minute || now > time.Minute+time.Second {
		s.errorf("the panic was detected at %v, want between 1m0s and 1m1s", now)
	}
	n.Start(waitForStop)
	time.Sleep(time.Minute)
	if !n.Running() || count != 120 && count != 119 {
		s.errorf("after a restart: Running() = %t, the other process counted to %d; want true and 119 or 120",
			n.Running(), count)
	}
}

// panicAtKill tests that a panic is recorded as the end of a process, even if the panic's text is empty or
// the process is killed in the same instant.
func panicAtKill(s *fixture) {
	n := s.node("n")
	for _, value := range []any{"test panic", "", errors.New("")} {
		for event, end := range map[string]func(){"kill": n.Kill, "power failure": n.Crash, "": s.Reap} {
			n.Start(waitForStop)
			n.Go(func() { panic(value) })
			for range 100 {
				runtime.Gosched() // the goroutine panics, but no event lets the world notice it
			}
			end()
			want := fmt.Sprint("n panic: ", value, "\n")
			lifecycle := s.lines(trace.Life)
			if event != "" {
				want += fmt.Sprintf("%v n %s\n", s.Now(), event)
			}
			var panicked *sim.PanicError
			if n.Running() || !errors.As(n.Err(), &panicked) || panicked.Text != fmt.Sprint(value) ||
				!strings.HasSuffix(lifecycle, want) {
				s.errorf("panic %q, then %q: Running(), Err() = %t, %v; want false, the panic and the events %q:\n%s",
					value, event, n.Running(), n.Err(), want, lifecycle)
			}
			n.Kill()
		}
	}
}
