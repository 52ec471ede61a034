// Package planted has small programs with bugs that random cases rarely find, to compare searches. Each panics when
// its bug occurs. They are not in a test file, since test files get no coverage counters.
package planted

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"net"
	"time"

	"tribune/impl/host"
)

// store keeps the name of the current phase in a file, which survives the end of a process.
type store struct{ fs host.FS }

func (s store) get() string {
	b, _ := host.ReadFile(s.fs, "state") // the file does not exist at the first start
	return string(b)
}

func (s store) set(phase string) {
	if err := host.ReplaceFile(s.fs, "state", []byte(phase)); err != nil {
		panic(err)
	}
}

// during sets the phase for the duration d.
func (s store) during(phase string, d time.Duration) {
	s.set(phase)
	time.Sleep(d)
	s.set("")
}

// Window fails if it is killed during a 20 ms window. No intermediate state leads there, so a guided search
// has no advantage.
func Window(_ context.Context, h host.Host, _ *slog.Logger) error {
	s := store{h.FS()}
	if s.get() == "swapping" {
		panic("a file is missing")
	}
	for {
		time.Sleep(4 * time.Second)
		s.during("swapping", 20*time.Millisecond)
	}
}

// Repair survives being killed in a compaction, but not being killed again during the repair that follows.
func Repair(_ context.Context, h host.Host, _ *slog.Logger) error {
	s := store{h.FS()}
	switch s.get() {
	case "compacting":
		time.Sleep(300 * time.Millisecond)
		s.during("repairing", 300*time.Millisecond)
	case "repairing":
		panic("the log is lost")
	}
	for {
		time.Sleep(4 * time.Second)
		s.during("compacting", 300*time.Millisecond)
	}
}

// ThreeSteps panics after three unlikely events, without any fault. Each has a chance of one in odds every second.
func ThreeSteps(odds int) func(context.Context, host.Host, *slog.Logger) error {
	return func(context.Context, host.Host, *slog.Logger) error {
		for step := 0; ; time.Sleep(time.Second) {
			if rand.IntN(odds) != 0 {
				continue
			}
			switch step++; step {
			case 1:
				time.Sleep(time.Second)
			case 2:
				time.Sleep(2 * time.Second)
			default:
				panic("the third step breaks")
			}
		}
	}
}

// FiveSteps panics after five unlikely events, without any fault. Each has a chance of one in 100 every second.
func FiveSteps(context.Context, host.Host, *slog.Logger) error {
	awaitEvent := func() {
		for time.Sleep(time.Second); rand.IntN(100) != 0; {
			time.Sleep(time.Second)
		}
	}
	for step := 1; ; step++ {
		switch awaitEvent(); step { // one coverage block per step, as in a real protocol
		case 1:
		case 2:
		case 3:
		case 4:
		default:
			panic("the fifth step breaks")
		}
	}
}

// Standby is a node that watches the heartbeats of a peer. It takes over after two seconds of silence, and hands back
// when the peer returns. From the second takeover on, it panics if it then receives exactly two heartbeats before the
// next two seconds of silence.
func Standby(peer string) func(context.Context, host.Host, *slog.Logger) error {
	return func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		conn, err := h.Network().ListenPacket(ctx, "udp", ":1")
		if err != nil {
			return err
		}
		go func() {
			for range time.Tick(200 * time.Millisecond) {
				_, _ = conn.WriteTo([]byte{1}, &net.UDPAddr{IP: net.ParseIP(peer), Port: 1}) // it may be lost
			}
		}()
		received := func(within time.Duration) bool {
			_ = conn.SetReadDeadline(time.Now().Add(within)) // the socket is open
			_, _, err := conn.ReadFrom(make([]byte, 1))
			return err == nil
		}
		for takeovers := 0; ; {
			if received(2 * time.Second) {
				continue
			}
			takeovers++
			for !received(time.Second) {
			}
			if takeovers == 1 {
				continue
			}
			if received(2*time.Second) && !received(2*time.Second) {
				panic("two takeovers at once")
			}
		}
	}
}
