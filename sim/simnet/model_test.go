package simnet_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/netmodel"
	"tribune/sim/event"
	"tribune/sim/simnet"
)

// A streamCase is a stream from b to a and all its faults, generated in advance. The reader must get a prefix of the
// bytes that Write accepted, and all of them if it sees EOF.
type streamCase struct {
	seed             uint64
	link             netmodel.Link
	faults           []fault
	faultsBeforeDial bool // the times in the field faults count from before Dial; otherwise from Accept
	writes           []ioStep
	reads            []ioStep // buffer size and preceding pause of each read, used cyclically
	maxReads         int      // number of reads after which the reader closes; 0: at EOF or an error
	halfClose        bool     // the writer calls CloseWrite, and waits for the reader to close
	fatal            fault    // a reset, crash or kill, timed from before Dial; kind "": none
}

type ioStep struct {
	size  int
	pause time.Duration
}

type fault struct {
	kind     string
	at       time.Duration
	duration time.Duration
}

func genStreamCase(t *rapid.T) streamCase {
	ms := func(low, high int, label string) time.Duration {
		return time.Duration(rapid.IntRange(low, high).Draw(t, label)) * time.Millisecond
	}
	s := streamCase{seed: rapid.Uint64().Draw(t, "seed")}
	s.link = rapid.SampledFrom([]netmodel.Link{
		netmodel.LAN().Link("", ""), netmodel.WAN().Link("", ""),
		{
			Latency: netmodel.Pareto(time.Millisecond, 1.2),
			Loss:    netmodel.GilbertElliott{ToBad: 0.02, ToGood: 0.2, LossBad: 0.5},
		},
		{Latency: netmodel.Between(0, 300*time.Millisecond), Bandwidth: 2_000_000},
	}).Draw(t, "link")
	kinds := rapid.SampledFrom([]string{"cut", "to", "from", "loss", "duplicate", "reorder", "slow", "flap"})
	for range rapid.IntRange(0, 4).Draw(t, "faults") {
		s.faults = append(s.faults, fault{kinds.Draw(t, "kind"), ms(0, 2_000, "at"), ms(1, 40_000, "duration")})
	}
	for range rapid.IntRange(1, 12).Draw(t, "writes") {
		size := rapid.OneOf(rapid.IntRange(0, 100), rapid.IntRange(1, 400_000)).Draw(t, "size")
		s.writes = append(s.writes, ioStep{
			size,
			ms(0, 3000, "pause") * time.Duration(rapid.IntRange(0, 1).Draw(t, "hasPause")),
		})
	}
	for range 4 {
		s.reads = append(s.reads, ioStep{
			rapid.IntRange(1, 100_000).Draw(t, "buffer"),
			ms(0, 100, "pause") * time.Duration(rapid.IntRange(0, 1).Draw(t, "hasPause")),
		})
	}
	s.faultsBeforeDial = rapid.Bool().Draw(t, "faultsBeforeDial")
	s.halfClose = rapid.Bool().Draw(t, "halfClose")
	if rapid.IntRange(0, 3).Draw(t, "limitReads") == 0 {
		s.maxReads = rapid.IntRange(1, 20).Draw(t, "maxReads")
	}
	fatalKinds := []string{"", "", "reset", "crash a", "crash b", "kill a", "kill b"}
	s.fatal = fault{rapid.SampledFrom(fatalKinds).Draw(t, "fatal"), ms(0, 2_000, "at"), ms(1, 40_000, "duration")}
	return s
}

// rule returns the rule of the i-th fault. The kinds "to" and "from" block the packets to and from host a;
// "cut" blocks both directions.
func (f fault) rule(i int) simnet.Rule {
	name := fmt.Sprint(f.kind, " ", i)
	switch f.kind {
	case "cut":
		return simnet.Block(name, simnet.Between([]string{"a"}, []string{"b"}))
	case "to":
		return simnet.Block(name, simnet.OneWay([]string{"b"}, []string{"a"}))
	case "from":
		return simnet.Block(name, simnet.OneWay([]string{"a"}, []string{"b"}))
	case "loss":
		return simnet.Lose(name, nil, netmodel.Bernoulli(0.3))
	case "duplicate":
		return simnet.Duplicate(name, nil, 0.3, 3*time.Second)
	case "reorder":
		return simnet.Reorder(name, nil, 0.3, 2*time.Second)
	case "slow":
		return simnet.Slow(name, nil, netmodel.LogNormal(500*time.Millisecond, 0.5))
	}
	return simnet.Flap(name, nil, 0, time.Second, 3*time.Second)
}

// outcome is the result of a streamCase at both ends.
type outcome struct {
	sent, got         []byte
	writeErr, readErr error
	wroteAll          bool
}

func pattern(size, offset int) []byte {
	b := make([]byte, size)
	for i := range b {
		b[i] = byte(uint32(offset+i) * 2654435761 >> 21)
	}
	return b
}

func (s streamCase) run(t *testing.T) (o outcome) {
	inBubble(t, func(t *testing.T, loop *event.Loop) {
		n := simnet.New(loop, discardTrace{}, s.seed, netmodel.Uniform{Called: "generated", Each: s.link})
		a := n.AddHost("a", netip.MustParseAddr("10.0.0.1"))
		b := n.AddHost("b", netip.MustParseAddr("10.0.0.2"))
		scheduleFaults := func() {
			for i, f := range s.faults {
				loop.After(f.at, func() { loop.After(f.duration, n.Add(f.rule(i))) })
			}
		}
		if s.faultsBeforeDial {
			scheduleFaults()
			scheduleFaults = func() {}
		}
		loop.After(s.fatal.at, func() { s.injectFatal(n, loop, a, b) })
		l, err := a.Listen(t.Context(), "tcp", ":80")
		if err != nil {
			t.Fatal(err)
		}
		readerDone := make(chan struct{})
		go func() {
			defer close(readerDone)
			s.read(l, scheduleFaults, &o)
		}()
		s.write(t.Context(), b, &o)
		select {
		case <-readerDone:
		case <-time.After(time.Hour): // in case no connection arrives
		}
		_ = l.Close()
		<-readerDone
	})
	return o
}

func (s streamCase) injectFatal(n *simnet.Network, loop *event.Loop, a, b *simnet.Stack) {
	switch s.fatal.kind {
	case "reset":
		n.ResetConns("a")
	case "crash a":
		a.Crash()
		loop.After(s.fatal.duration, a.Reopen)
	case "crash b":
		b.Crash()
		loop.After(s.fatal.duration, b.Reopen)
	case "kill a":
		a.Kill()
	case "kill b":
		b.Kill()
	}
}

func (s streamCase) write(ctx context.Context, b *simnet.Stack, o *outcome) {
	c, err := b.Dial(ctx, "tcp", "a:80")
	if err != nil {
		o.writeErr = err
		return
	}
	for _, w := range s.writes {
		time.Sleep(w.pause)
		data := pattern(w.size, len(o.sent))
		n, err := c.Write(data)
		o.sent = append(o.sent, data[:n]...)
		clear(data) // the caller may reuse it
		if err != nil {
			o.writeErr = err
			_ = c.Close()
			return
		}
	}
	if s.halfClose {
		o.writeErr = c.(interface{ CloseWrite() error }).CloseWrite()
		_, _ = io.Copy(io.Discard, c)
	}
	if err := c.Close(); o.writeErr == nil {
		o.writeErr = err
	}
	o.wroteAll = o.writeErr == nil
}

func (s streamCase) read(l net.Listener, onAccept func(), o *outcome) {
	c, err := l.Accept()
	if err != nil {
		o.readErr = err
		return
	}
	onAccept()
	defer c.Close()
	for i := 0; s.maxReads == 0 || i < s.maxReads; i++ {
		r := s.reads[i%len(s.reads)]
		time.Sleep(r.pause)
		buffer := make([]byte, r.size)
		n, err := c.Read(buffer)
		o.got = append(o.got, buffer[:n]...)
		if err != nil {
			o.readErr = err
			return
		}
	}
}

func TestReaderGetsPrefixOfWrittenData(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s := genStreamCase(rt)
		o := s.run(t)
		if !bytes.HasPrefix(o.sent, o.got) {
			rt.Fatalf("%d bytes were written, and the %d bytes read are not a prefix of them", len(o.sent), len(o.got))
		}
		if errors.Is(o.readErr, io.EOF) && len(o.got) != len(o.sent) {
			rt.Fatalf("Read() = EOF after %d bytes, want it only after all %d", len(o.got), len(o.sent))
		}
		if s.fatal.kind != "" || s.faultsBeforeDial || s.maxReads > 0 {
			return
		}
		if !o.wroteAll || !errors.Is(o.readErr, io.EOF) {
			rt.Fatalf("no fatal fault: write error = %v, read error after %d of %d bytes = %v; want nil and EOF",
				o.writeErr, len(o.got), len(o.sent), o.readErr)
		}
	})
}
