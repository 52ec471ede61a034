package sim_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"tribune/impl/host"
	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/simdisk"
	"tribune/sim/trace"
)

// clocks tests that each machine has its own clock, which keeps running between processes.
func clocks(s *fixture) {
	n := s.nodeWith("n", sim.Clock{Skew: -time.Hour, Num: 5, Den: 4}, simdisk.Options{})
	begin := time.Now()
	offset := func() time.Duration {
		var wall time.Time
		n.Start(func(context.Context, host.Host, *slog.Logger) error {
			wall = time.Now().Round(0)
			return nil
		})
		n.Wait()
		return wall.Sub(begin) - s.Now()
	}
	expect := func(what string, want time.Duration) {
		if got := offset(); (got - want).Abs() > time.Microsecond {
			s.errorf("%s: offset of time.Now() from true time = %v, want %v", what, got, want)
		}
	}
	expect("at first", -time.Hour)
	time.Sleep(8*time.Hour - s.Now())
	expect("after 8 hours", time.Hour)
	undo := n.Drift(1, 2)
	time.Sleep(2 * time.Hour)
	expect("after 2 hours at half speed", 0)
	n.Jump(time.Minute)
	expect("after a jump", time.Minute)

	// A changed rate affects the durations that a process measures; a jump affects only the wall clock.
	var monotonic, wall, slept time.Duration
	n.Start(func(context.Context, host.Host, *slog.Logger) error {
		start, trueStart := time.Now(), s.Now()
		time.Sleep(time.Hour)
		end := time.Now()
		monotonic = end.Sub(start)
		wall = end.Round(0).Sub(start.Round(0))
		slept = s.Now() - trueStart
		return nil
	})
	time.Sleep(time.Minute)
	n.Jump(-30 * time.Minute)
	time.Sleep(29 * time.Minute)
	undoNormalRate := n.Drift(1, 1) // 15 minutes have passed on the node's clock
	n.Wait()
	undo()
	checkOverlappingDrifts(s, n, 1, 1)
	undoNormalRate()
	checkOverlappingDrifts(s, n, 5, 4)
	if (monotonic-time.Hour).Abs() > time.Microsecond || (wall-30*time.Minute).Abs() > time.Microsecond ||
		(slept-75*time.Minute).Abs() > time.Microsecond {
		s.errorf("Sleep(1h) took %v of monotonic, %v of wall and %v of true time; want 1h, 30m and 1h15m",
			monotonic, wall, slept)
	}
}

// checkOverlappingDrifts tests that the older of two drifts can end first, and that the previous rate applies after
// both have ended.
func checkOverlappingDrifts(s *fixture, n *sim.Node, baseNum, baseDen int64) {
	expect := func(num, den int64) {
		if c := n.Clock(); c.Num != num || c.Den != den {
			s.errorf("rate of Clock() = %d/%d, want %d/%d", c.Num, c.Den, num, den)
		}
	}
	first, second := n.Drift(1, 3), n.Drift(2, 3)
	expect(2, 3)
	first()
	expect(2, 3)
	second()
	expect(baseNum, baseDen)
}

// logs tests that the trace has the log lines of nodes, with the true time.
func logs(s *fixture) {
	var observed []string
	s.Observe(slog.LevelDebug, func(e trace.Event) { observed = append(observed, e.Text) })
	n := s.nodeWith("n", sim.Clock{Skew: time.Hour}, simdisk.Options{})
	time.Sleep(time.Second)
	n.Start(func(_ context.Context, _ host.Host, log *slog.Logger) error {
		log.Debug("not this one")
		log.With("a", 1).WithGroup("g").With("b", "x y").Warn("hello", "c", errBroken, slog.Group("h", "d", true))
		log.Info("two\nlines", "e", "three\nfour")
		return nil
	})
	n.Wait()
	want := "1s n WARN hello a=1 g.b=x y g.c=broken g.h=[d=true]\n1s n INFO two\nlines e=three\\nfour\n"
	if got := s.lines(trace.Log); got != want {
		s.errorf("the trace has\n%s, want\n%s", got, want)
	}
	wantObserved := []string{"start 1", "DEBUG not this one", "WARN hello a=1 g.b=x y g.c=broken g.h=[d=true]",
		"INFO two\nlines e=three\\nfour", "exit"}
	if !slices.Equal(observed, wantObserved) {
		s.errorf("an observer received\n%q, want\n%q", observed, wantObserved)
	}
}

// violations tests that each violation is recorded once, in the order of discovery.
func violations(s *fixture) {
	s.Violate("one leader", "in term %d", 7)
	time.Sleep(time.Second)
	s.Violate("one leader", "in term %d", 7)
	s.Violate("one leader", "in term %d", 8)
	want := []sim.Violation{{0, "one leader", "in term 7"}, {time.Second, "one leader", "in term 8"}}
	if got := s.Violations(); !slices.Equal(got, want) {
		s.errorf("Violations() = %v, want %v", got, want)
	}
	if got := s.lines(trace.Check); got != "0s  one leader: in term 7\n1s  one leader: in term 8\n" {
		s.errorf("check events = %q, want one for each of %v", got, want)
	}
}

// streams tests that a named random stream is reproducible and independent of other streams.
func streams(s *fixture) {
	sample := func(name string) [4]uint64 {
		r := s.Stream(name)
		return [4]uint64{r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64()}
	}
	one := sample("one")
	if two, repeated := sample("two"), sample("one"); two == one || repeated != one {
		s.errorf("Stream(one), Stream(two), Stream(one) gave %v, %v, %v; want only the first and last equal",
			one, two, repeated)
	}
}

// eventOrder tests that events of the world run in the order of their times, and that Nodes sorts by name.
func eventOrder(s *fixture) {
	var order []string
	record := func(what string) { order = append(order, fmt.Sprint(s.Now(), " ", what)) }
	s.After(2*time.Second, func() { record("b") })
	s.After(time.Second, func() {
		record("a")
		s.After(time.Second, func() { record("c") })
	})
	s.Go(func() {
		time.Sleep(3 * time.Second)
		record("d")
	})
	time.Sleep(4 * time.Second)
	if got, want := strings.Join(order, ", "), "1s a, 2s b, 2s c, 3s d"; got != want {
		s.errorf("order of events = %q, want %q", got, want)
	}
	if got := s.Events(); got < 3 {
		s.errorf("Events() = %d, want at least 3", got)
	}
	for _, name := range []string{"z", "a", "m"} {
		s.node(name)
	}
	var names []string
	for _, n := range s.Nodes() {
		names = append(names, n.Name())
	}
	if !slices.Equal(names, []string{"a", "m", "z"}) {
		s.errorf("Nodes() = %v, want [a m z]", names)
	}
}

// manyRestarts tests that the memory of killed processes is garbage collected.
func manyRestarts(s *fixture) {
	n := s.node("n")
	const starts, size = 100, 8 << 20
	for range starts {
		n.Start(func(ctx context.Context, _ host.Host, _ *slog.Logger) error {
			buffer := make([]byte, size)
			go func() {
				<-ctx.Done()
				runtime.KeepAlive(buffer)
			}()
			time.Sleep(time.Hour)
			return nil
		})
		time.Sleep(time.Millisecond)
		n.Kill()
		for range 5_000 {
			s.After(0, func() {})
		}
		time.Sleep(time.Millisecond)
	}
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	if m.HeapAlloc > 20*size {
		s.errorf("after %d processes with %d MiB each, %d MiB are in use, want at most %d",
			starts, size>>20, m.HeapAlloc>>20, 20*size>>20)
	}
}

// memoryReleased tests that the memory of a process can be collected as soon as the process has ended, even if its
// goroutines or timers still refer to it.
func memoryReleased(s *fixture) {
	const size, objects = 1 << 10, 2000
	allocate := func() (buffers [][]byte) {
		for range objects {
			buffers = append(buffers, make([]byte, size))
		}
		return buffers
	}
	n := s.node("n")
	n.Start(func(ctx context.Context, _ host.Host, _ *slog.Logger) error {
		onStack, onTimer := allocate(), allocate()
		time.AfterFunc(time.Hour, func() { runtime.KeepAlive(onTimer) })
		<-ctx.Done()
		runtime.KeepAlive(onStack)
		return nil
	})
	time.Sleep(time.Second)
	before, start := s.Live(), s.Now()
	n.Kill()
	if freed := before - s.Live(); freed < 2*objects*size || freed > 3*objects*size {
		s.errorf("Live() fell by %d bytes after Kill(), want %d to %d", freed, 2*objects*size, 3*objects*size)
	}
	if s.Now() != start {
		s.errorf("Live() took %v of virtual time, want 0", s.Now()-start)
	}
}

// randomActivity returns a test case in which nodes send random datagrams, write files, log, and are killed, paused
// and crashed. If extraDraws is set, one otherwise idle node consumes additional random numbers.
func randomActivity(extraDraws bool) testCase {
	return func(s *fixture) {
		names := []string{"a", "b", "c", "d"}
		var nodes []*sim.Node
		for _, name := range names {
			nodes = append(nodes, s.nodeWith(name, sim.Clock{},
				simdisk.Options{Sync: netmodel.LogNormal(5*time.Millisecond, 0.5)}))
		}
		quiet := s.node("quiet")
		quiet.Start(func(context.Context, host.Host, *slog.Logger) error {
			for range time.Tick(10 * time.Millisecond) {
				if extraDraws {
					_ = mathrand.Uint64()
				}
			}
			return nil
		})
		for _, n := range nodes {
			n.Start(randomProgram(names))
		}
		time.Sleep(2 * time.Second)
		nodes[0].Kill()
		resume := nodes[1].Pause()
		nodes[2].Crash()
		time.Sleep(time.Second)
		nodes[0].Start(randomProgram(names))
		resume()
		nodes[2].Start(randomProgram(names))
		time.Sleep(2 * time.Second)
		if count := strings.Count(s.lines(trace.Log), "INFO received"); count < 100 {
			s.errorf("the nodes received %d datagrams, want at least 100", count)
		}
	}
}

// randomProgram returns a program whose output depends on map order, select, crypto/rand and math/rand.
func randomProgram(names []string) sim.Program {
	return func(ctx context.Context, h host.Host, log *slog.Logger) error {
		conn, err := h.Network().ListenPacket(ctx, "udp", ":7")
		if err != nil {
			return err
		}
		f, err := h.FS().OpenFile("log", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		if err != nil {
			return err
		}
		go func() {
			for b := make([]byte, 100); ; {
				n, from, err := conn.ReadFrom(b)
				if err != nil {
					return
				}
				log.Info("received", "from", from, "text", fmt.Sprintf("%x", b[:n]))
				_, werr := f.Write(b[:n])
				if err := errors.Join(werr, f.Sync()); err != nil {
					log.Error("not written", "error", err)
				}
			}
		}()
		one, two := make(chan string, 1), make(chan string, 1)
		peers := map[string]bool{}
		for _, name := range names {
			peers[name] = true
		}
		for {
			for name := range peers { // in random map order
				one <- name
				two <- name
				text := rand.Text()[:4]
				select {
				case to := <-one:
					text += "1" + to
					<-two
				case to := <-two:
					text += "2" + to
					<-one
				}
				addrs, err := h.Network().LookupHost(ctx, name)
				if err != nil {
					return err
				}
				peerConn, err := h.Network().Dial(ctx, "udp", addrs[0]+":7")
				if err != nil {
					return err
				}
				_, err = peerConn.Write([]byte(text))
				if err := errors.Join(err, peerConn.Close()); err != nil {
					log.Error("not sent", "error", err)
				}
				time.Sleep(mathrand.N(40 * time.Millisecond))
			}
		}
	}
}
