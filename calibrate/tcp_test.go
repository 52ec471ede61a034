//go:build linux && calibrate

package main

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"tribune/netmodel"
)

// selectedLoss drops the packets at the given positions, counted from 1, in the direction of the first packet. The
// other direction loses nothing.
type selectedLoss struct {
	lost    []int
	started *bool
}

func (s selectedLoss) Start() netmodel.Chain {
	if *s.started {
		return netmodel.Bernoulli(0)
	}
	*s.started = true
	return &selectedLossChain{lost: s.lost}
}

type selectedLossChain struct {
	lost []int
	seen int
}

func (c *selectedLossChain) Lost(*rand.Rand) bool {
	c.seen++
	return slices.Contains(c.lost, c.seen)
}

// TestLinuxRetransmissionTimes measures the kernel's times for the cases of
// TestRetransmissionTimes in sim/simnet.
func TestLinuxRetransmissionTimes(t *testing.T) {
	if reason := unsupportedReason(); reason != "" {
		t.Skip(reason)
	}
	const handshake = 2 // number of packets before the first one with data
	const full = 1448   // payload bytes of a full TCP segment
	for _, c := range []struct {
		name   string
		writes []int // bytes
		pause  time.Duration
		lost   []int
		want   time.Duration
	}{
		{"only packet", []int{1}, 0, []int{1}, 215 * time.Millisecond},
		{"only packet twice", []int{1}, 0, []int{1, 2}, 425 * time.Millisecond},
		{"only packet three times", []int{1}, 0, []int{1, 2, 3}, 845 * time.Millisecond},
		{"before another", []int{1, 1}, 20 * time.Millisecond, []int{1}, 35 * time.Millisecond},
		{"after another", []int{1, 1}, 4 * time.Millisecond, []int{2}, 225 * time.Millisecond},
		{"first of two", []int{2 * full}, 0, []int{1}, 20 * time.Millisecond},
		{"both of two", []int{2 * full}, 0, []int{1, 2}, 37 * time.Millisecond},
		{"first of ten", []int{10 * full}, 0, []int{1}, 15 * time.Millisecond},
		{"three of ten", []int{10 * full}, 0, []int{2, 5, 8}, 15 * time.Millisecond},
		{"six of ten", []int{10 * full}, 0, []int{1, 2, 3, 4, 5, 6}, 25 * time.Millisecond},
		{"last of ten", []int{10 * full}, 0, []int{10}, 225 * time.Millisecond},
		{"last two of ten", []int{10 * full}, 0, []int{9, 10}, 47 * time.Millisecond},
		{"last eight of ten", []int{10 * full}, 0, []int{3, 4, 5, 6, 7, 8, 9, 10}, 67 * time.Millisecond},
		{"all of ten", []int{10 * full}, 0, []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}, 67 * time.Millisecond},
		{"one of ten twice", []int{10 * full}, 0, []int{1, 11}, 225 * time.Millisecond},
		{"three of thirty", []int{30 * full}, 0, []int{12, 15, 21}, 25 * time.Millisecond},
		{"one in each of two flights", []int{30 * full}, 0, []int{2, 12}, 45 * time.Millisecond},
		{"last three of thirty", []int{30 * full}, 0, []int{28, 29, 30}, 67 * time.Millisecond},
		{"five of thirty", []int{30 * full}, 0, []int{1, 3, 5, 7, 9}, 55 * time.Millisecond},
		{"five of the second flight", []int{30 * full}, 0, []int{12, 14, 16, 18, 20}, 25 * time.Millisecond},
		{"five of a hundred", []int{100 * full}, 0, []int{1, 3, 5, 7, 9}, 125 * time.Millisecond},
		{"five of the second flight of a hundred", []int{100 * full}, 0, []int{12, 14, 16, 18, 20}, 85 * time.Millisecond},
		{"five of the third flight of a hundred", []int{100 * full}, 0, []int{35, 45, 46, 47, 60}, 45 * time.Millisecond},
		{"a whole flight of a hundred", []int{100 * full}, 0,
			[]int{11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30}, 147 * time.Millisecond},
		{"most of the second flight of a hundred", []int{100 * full}, 0,
			[]int{12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25},
			95 * time.Millisecond},
	} {
		t.Run(c.name, func(t *testing.T) {
			lost := slices.Clone(c.lost)
			for i := range lost {
				lost[i] += handshake
			}
			var took []time.Duration
			for range 9 {
				d, err := timeLossyTransfer(selectedLoss{lost, new(bool)}, c.writes, c.pause)
				if err != nil {
					t.Fatal(err)
				}
				took = append(took, d)
			}
			t.Log(took)
			slices.Sort(took)
			// Allow for delays: with CONFIG_HZ=250 the kernel's timers fire up to 4 ms late, or up to 32 ms for
			// timeouts above 256 ms. Taking the lower quartile discards the runs in which the machine was busy.
			if d := took[len(took)/4]; d < c.want-time.Millisecond || d > c.want+15*time.Millisecond+c.want/16 {
				t.Errorf("timeLossyTransfer() = %v (lower quartile), want about %v", d, c.want)
			}
		})
	}
}

// timeLossyTransfer performs writes of the given sizes, with a pause between them, over a lossy link with a
// delay of 5 ms. It returns the time until the last byte was read.
func timeLossyTransfer(loss netmodel.Loss, writes []int, pause time.Duration) (took time.Duration, err error) {
	rt := newRouter(netmodel.Link{Latency: netmodel.Constant(5 * time.Millisecond), Loss: loss})
	defer rt.close()
	r := &realCluster{Prefix: fmt.Sprintf("%s%d-", namePrefix, os.Getpid())}
	defer func() { err = errors.Join(err, r.removeNamespaces()) }()
	for _, n := range nodes()[:2] {
		if err := r.connect(n, rt); err != nil {
			return 0, err
		}
	}
	stop, routerErr := make(chan struct{}), make(chan error, 1)
	go func() { routerErr <- rt.run(stop) }()
	defer func() {
		close(stop)
		err = errors.Join(err, <-routerErr)
	}()
	address := netip.AddrPortFrom(netip.MustParseAddr(nodes()[0].address), 80).String()
	var l net.Listener
	err = inNamespace(filepath.Join(namespaceDir, r.Prefix+nodes()[0].name), func() (err error) {
		l, err = net.Listen("tcp", address)
		return err
	})
	if err != nil {
		return 0, err
	}
	defer func() { _ = l.Close() }()
	var sender net.Conn
	err = inNamespace(filepath.Join(namespaceDir, r.Prefix+nodes()[1].name), func() (err error) {
		sender, err = net.Dial("tcp", address)
		return err
	})
	if err != nil {
		return 0, err
	}
	defer func() { _ = sender.Close() }()
	receiver, err := l.Accept()
	if err != nil {
		return 0, err
	}
	defer func() { _ = receiver.Close() }()
	return timeWrites(sender, receiver, writes, pause)
}

func timeWrites(sender, receiver net.Conn, writes []int, pause time.Duration) (time.Duration, error) {
	start, writeErr := time.Now(), make(chan error, 1)
	expected := 0
	for _, size := range writes {
		expected += size
	}
	go func() {
		var err error
		for i, size := range writes {
			if i > 0 {
				time.Sleep(pause)
			}
			if _, err = sender.Write(make([]byte, size)); err != nil {
				break
			}
		}
		writeErr <- err
	}()
	if _, err := io.ReadFull(receiver, make([]byte, expected)); err != nil {
		return 0, err
	}
	return time.Since(start), <-writeErr
}
