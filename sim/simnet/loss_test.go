package simnet_test

import (
	"io"
	"math"
	"math/rand/v2"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"testing"
	"time"

	"tribune/netmodel"
	"tribune/sim/event"
	"tribune/sim/simnet"
)

// TestRetransmissionTimes measures when the last byte arrives over a link with a latency of 5 ms that loses
// selected packets. The expected times are Linux's: TestLinuxRetransmissionTimes in calibrate measures the same
// cases on a real kernel.
func TestRetransmissionTimes(t *testing.T) {
	const (
		oneWay = 5 * time.Millisecond
		full   = 1448                   // payload bytes of a full packet
		probe  = 22 * time.Millisecond  // timeout of the tail loss probe: two round trips and 2 ms
		rto    = 210 * time.Millisecond // retransmission timeout: a round trip and 200 ms
	)
	for _, c := range []struct {
		name   string // the lost packets
		writes []int  // bytes
		pause  time.Duration
		lost   []int         // numbers of the lost packets, among those with data
		want   time.Duration // since the first write
	}{
		{"only packet", []int{1}, 0, []int{1}, rto + oneWay},
		// The first retransmission is a tail loss probe, which does not double the timeout.
		{"only packet twice", []int{1}, 0, []int{1, 2}, 2*rto + oneWay},
		{"only packet three times", []int{1}, 0, []int{1, 2, 3}, 4*rto + oneWay},
		// The second packet arrives at 25 ms, and its acknowledgement at 30 ms.
		{"before another", []int{1, 1}, 20 * time.Millisecond, []int{1}, 30*time.Millisecond + oneWay},
		// The acknowledgement of the first packet at 10 ms restarts the timer.
		{"after another", []int{1, 1}, 4 * time.Millisecond, []int{2}, 2*oneWay + rto + oneWay},
		// The packet might just be reordered, so the sender waits another quarter of a round trip plus 2 ms.
		{"first of two", []int{2 * full}, 0, []int{1}, 2*oneWay + 4500*time.Microsecond + oneWay},
		// The probe is the second packet.
		{"both of two", []int{2 * full}, 0, []int{1, 2}, probe + 3*oneWay},
		{"first of ten", []int{10 * full}, 0, []int{1}, 3 * oneWay},
		{"three of ten", []int{10 * full}, 0, []int{2, 5, 8}, 3 * oneWay},
		{"six of ten", []int{10 * full}, 0, []int{1, 2, 3, 4, 5, 6}, 5 * oneWay},
		// A single missing acknowledgement might just be delayed, so the sender waits for the full timeout.
		{"last of ten", []int{10 * full}, 0, []int{10}, 2*oneWay + rto + oneWay},
		{"last two of ten", []int{10 * full}, 0, []int{9, 10}, 2*oneWay + probe + 3*oneWay},
		// After the probe, flights of one, two and four packets follow.
		{"last eight of ten", []int{10 * full}, 0, []int{3, 4, 5, 6, 7, 8, 9, 10}, 2*oneWay + probe + 7*oneWay},
		{"all of ten", []int{10 * full}, 0, []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}, probe + 9*oneWay},
		{"one of ten twice", []int{10 * full}, 0, []int{1, 11}, 2*oneWay + rto + oneWay},
		{"three of thirty", []int{30 * full}, 0, []int{12, 15, 21}, 5 * oneWay},
		{"one in each of two flights", []int{30 * full}, 0, []int{2, 12}, 9 * oneWay},
		{"last three of thirty", []int{30 * full}, 0, []int{28, 29, 30}, probe + 9*oneWay},
		{"five of thirty", []int{30 * full}, 0, []int{1, 3, 5, 7, 9}, 11 * oneWay},
		{"five of the second flight", []int{30 * full}, 0, []int{12, 14, 16, 18, 20}, 5 * oneWay},
		{"five of a hundred", []int{100 * full}, 0, []int{1, 3, 5, 7, 9}, 25 * oneWay},
		{"five of the second flight of a hundred", []int{100 * full}, 0, []int{12, 14, 16, 18, 20}, 17 * oneWay},
		{"five of the third flight of a hundred", []int{100 * full}, 0, []int{35, 45, 46, 47, 60}, 9 * oneWay},
		{
			"a whole flight of a hundred",
			[]int{100 * full},
			0,
			[]int{11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30},
			probe + 25*oneWay,
		},
		{
			"most of the second flight of a hundred",
			[]int{100 * full},
			0,
			[]int{12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25},
			19 * oneWay,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			if took := timeToLastByte(t, oneWay, c.writes, c.pause, c.lost); took != c.want {
				t.Errorf("the last byte arrived after %v, want %v", took, c.want)
			}
		})
	}
}

// timeToLastByte writes with pauses over a link that loses some packets, and returns the time until the
// last byte can be read.
func timeToLastByte(t *testing.T, oneWay time.Duration, writes []int, pause time.Duration,
	lost []int) (took time.Duration) {
	link := netmodel.Link{Latency: netmodel.Constant(oneWay)}
	world(t, 1, netmodel.Uniform{Each: link}, func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
		l := listen(t, hosts["a"], ":80")
		client := dial(t, hosts["b"], "10.0.0.1:80")
		server, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		n.Add(dropDataPackets(lost))
		started := time.Now()
		expected := 0
		for _, size := range writes {
			expected += size
		}
		go func() {
			for i, size := range writes {
				if i > 0 {
					time.Sleep(pause)
				}
				_, _ = client.Write(make([]byte, size)) // a failed write makes the read fail
			}
		}()
		if _, err := io.ReadFull(server, make([]byte, expected)); err != nil {
			t.Fatal(err)
		}
		took = time.Since(started)
	})
	return took
}

// dropDataPackets returns a rule that drops the data packets from b with the given numbers, counted from 1.
func dropDataPackets(numbers []int) simnet.Rule {
	const header = 40
	seen := 0
	return simnet.Rule{
		Name:  "selected packets",
		Match: func(p *simnet.Packet) bool { return p.From == "b" && p.Size > header },
		Each:  true,
		Start: func() simnet.Decide {
			return func(*simnet.Packet, time.Duration, *rand.Rand) simnet.Verdict {
				if seen++; slices.Contains(numbers, seen) {
					return simnet.Drop()
				}
				return simnet.Pass()
			}
		},
	}
}

// TestStreamSendsSinglePacketsUnderPerPacketRules checks the largest segment before, during and after a rule:
// only a per-packet rule that matches the stream limits it to one packet. A partition before the rule leaves a
// large segment to retransmit.
func TestStreamSendsSinglePacketsUnderPerPacketRules(t *testing.T) {
	const size, packet, second = 400 << 10, 1448 + 40, time.Second
	for _, c := range []struct {
		rule  simnet.Rule
		large bool // segments exceed one packet while the rule applies
	}{
		{simnet.Lose("loss", nil, netmodel.Bernoulli(0.1)), false},
		{simnet.Duplicate("duplicate", nil, 0.1, second), false},
		{simnet.Reorder("reorder", nil, 0.1, second), false},
		{simnet.Lose("loss of others", simnet.Of(simnet.UDP, nil), netmodel.Bernoulli(0.1)), true},
		{simnet.Slow("slow", nil, netmodel.Constant(second)), true},
	} {
		world(t, 1, netmodel.LAN(), func(t *testing.T, n *simnet.Network, hosts map[string]*simnet.Stack) {
			l := listen(t, hosts["a"], ":80")
			client := dial(t, hosts["b"], "a:80")
			server, err := l.Accept()
			if err != nil {
				t.Fatal(err)
			}
			largest := 0
			n.Add(simnet.Rule{Name: "measure", Start: func() simnet.Decide {
				return func(p *simnet.Packet, _ time.Duration, _ *rand.Rand) simnet.Verdict {
					largest = max(largest, p.Size)
					return simnet.Pass()
				}
			}})
			readAll := func() int {
				if _, err := io.ReadFull(server, make([]byte, size)); err != nil {
					t.Fatal(err)
				}
				return largest
			}
			write := func() { _, _ = client.Write(make([]byte, size)) } // a failed write makes the read fail
			go write()
			before := readAll()
			heal := n.Add(simnet.Block("cut", nil))
			go write()
			time.Sleep(second)
			largest = 0
			remove := n.Add(c.rule)
			heal()
			during := readAll()
			remove()
			time.Sleep(second)
			largest = 0
			go write()
			if after := readAll(); before <= packet || during > packet != c.large || after <= packet {
				t.Errorf("%s: largest segment before, during and after the rule = %d, %d, %d bytes; "+
					"want more than one packet (%d bytes): before true, during %t, after true",
					c.rule.Name, before, during, after, packet, c.large)
			}
		})
	}
}

// TestRulesApplyToEachFragment counts lost, duplicated and delayed datagrams of ten
// fragments.
func TestRulesApplyToEachFragment(t *testing.T) {
	const trials, p, fragments = 20_000, 0.2, 10
	for _, c := range []struct {
		rule simnet.Rule
		want float64
	}{
		{simnet.Lose("loss", nil, netmodel.Bernoulli(p)), 1 - math.Pow(1-p, fragments)},
		{simnet.Duplicate("duplicate", nil, 1-p, time.Second), math.Pow(1-p, fragments)},
		{simnet.Reorder("reorder", nil, p, time.Second), 1 - math.Pow(1-p, fragments)},
	} {
		decide := c.rule.Start()
		r := rand.New(rand.NewPCG(1, 1))
		affected := 0
		for range trials {
			if !reflect.DeepEqual(decide(&simnet.Packet{Size: 1500 * fragments}, 0, r), simnet.Pass()) {
				affected++
			}
		}
		if got := float64(affected) / trials; math.Abs(got-c.want) > 0.02 {
			t.Errorf("%s: fraction of affected datagrams = %.3f, want %.3f", c.rule.Name, got, c.want)
		}
	}
}

// TestSlowStart writes 100 KiB over a link with a latency of 5 ms. The congestion window starts at 10 packets and
// doubles in each round trip. An idle time of two retransmission timeouts shrinks it to a quarter.
func TestSlowStart(t *testing.T) {
	const size, oneWay = 100 << 10, 5 * time.Millisecond
	model := netmodel.Uniform{Each: netmodel.Link{Latency: netmodel.Constant(oneWay)}}
	world(t, 1, model, func(t *testing.T, _ *simnet.Network, hosts map[string]*simnet.Stack) {
		l := listen(t, hosts["a"], ":80")
		client := dial(t, hosts["b"], "10.0.0.1:80")
		server, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct{ idle, want time.Duration }{
			{0, 7 * oneWay}, {300 * time.Millisecond, 3 * oneWay}, {500 * time.Millisecond, 5 * oneWay},
		} {
			time.Sleep(c.idle)
			started := time.Now()
			go func() { _, _ = client.Write(make([]byte, size)) }() // a failed write makes the read fail
			if _, err := io.ReadFull(server, make([]byte, size)); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(started); took != c.want {
				t.Errorf("after an idle time of %v, transferring %d bytes took %v, want %v", c.idle, size, took, c.want)
			}
		}
	})
}

// TestStreamWithoutLossNeedsFewEvents counts events. Requests and responses need one event for each
// data segment. A bulk transfer also needs one for each acknowledgement that allows more data to be
// sent.
func TestStreamWithoutLossNeedsFewEvents(t *testing.T) {
	const rounds, oneWay, slack = 500, 5 * time.Millisecond, 10
	inBubble(t, func(t *testing.T, loop *event.Loop) {
		n := simnet.New(loop, discardTrace{}, 1,
			netmodel.Uniform{Each: netmodel.Link{Latency: netmodel.Normal(oneWay, oneWay/5)}})
		a := n.AddHost("a", netip.MustParseAddr("10.0.0.1"))
		b := n.AddHost("b", netip.MustParseAddr("10.0.0.2"))
		l := listen(t, a, ":80")
		client := dial(t, b, "10.0.0.1:80")
		server, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		before := loop.Ran()
		for range rounds {
			for _, ends := range [][2]net.Conn{{client, server}, {server, client}} {
				if _, err := ends[0].Write(make([]byte, 3000)); err != nil {
					t.Fatal(err)
				}
				if _, err := io.ReadFull(ends[1], make([]byte, 3000)); err != nil {
					t.Fatal(err)
				}
			}
		}
		if events := loop.Ran() - before; events > 2*rounds+slack {
			t.Errorf("%d requests and responses took %d events, want at most %d", rounds, events, 2*rounds+slack)
		}
		seen := 0
		n.Add(simnet.Rule{Name: "count", Start: func() simnet.Decide {
			return func(*simnet.Packet, time.Duration, *rand.Rand) simnet.Verdict {
				seen++
				return simnet.Pass()
			}
		}})
		before = loop.Ran()
		go func() { _, _ = client.Write(make([]byte, 10<<20)) }() // a failed write makes the read fail
		if _, err := io.ReadFull(server, make([]byte, 10<<20)); err != nil {
			t.Fatal(err)
		}
		if events := loop.Ran() - before; events > uint64(seen)+slack {
			t.Errorf("%d packets of a bulk transfer took %d events, want at most %d", seen, events, seen+slack)
		}
	})
}
