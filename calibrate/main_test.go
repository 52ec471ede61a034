//go:build linux

package main

import (
	"math"
	"math/rand/v2"
	"net/netip"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"tribune/internal/testenv"
	"tribune/netmodel"
	"tribune/sim/launch"
)

func TestMain(m *testing.M) {
	launch.ChildMain(children())
	if testenv.IsLong() { // the other tests start no run
		launch.Ensure("tribune/calibrate", true)
	}
	os.Exit(m.Run())
}

func TestLongSimulationIsCompleteAndDeterministic(t *testing.T) {
	testenv.Long(t)
	plan := Plan{
		"test", Link{Delay: 5 * time.Millisecond, Jitter: time.Millisecond},
		map[Measurement]int{
			Ask: 5, Put: 5, Get: 5, Bulk: 2, Election: 2, Detection: 2,
			ZoneWriteOutage: 2, ZoneDetection: 2, ZoneConvergence: 2,
		},
	}
	// Lower bounds, from the latency of the links and the timeouts of raft and gossip.
	minimum := map[Measurement]time.Duration{
		Ask: 5 * time.Millisecond, Put: 10 * time.Millisecond, Get: 10 * time.Millisecond,
		Bulk:     18 * time.Millisecond, // more than one round trip
		Election: 500 * time.Millisecond, Detection: 4 * time.Second,
		ZoneWriteOutage: 900 * time.Millisecond, ZoneDetection: 4 * time.Second, ZoneConvergence: 4 * time.Second,
	}
	input := simInput{plan, 1, Machine{Sync: []time.Duration{time.Millisecond}}}
	first, err := simulate(t.Context(), input)
	if err != nil {
		t.Fatal(err)
	}
	for kind, count := range plan.Counts {
		if len(first.Samples[kind]) != count {
			t.Errorf("simulate() took %[2]d samples of %[1]s, want %[3]d", kind, len(first.Samples[kind]), count)
		}
		for _, d := range first.Samples[kind] {
			if d < minimum[kind] || d > 20*minimum[kind] {
				t.Errorf("simulate() measured %s = %v, want 1 to 20 times %v", kind, d, minimum[kind])
			}
		}
	}
	second, err := simulate(t.Context(), input)
	if err != nil || !reflect.DeepEqual(first, second) {
		t.Errorf("second simulate() = %v, %v; want %v as in the first", second, err, first)
	}
}

// ipv4Packet returns an IPv4 packet of 24 bytes.
func ipv4Packet(protocol byte, from, to string, fromPort, toPort byte) []byte {
	p := make([]byte, 24)
	p[0], p[protocolOffset] = 0x45, protocol
	copy(p[sourceOffset:], netip.MustParseAddr(from).AsSlice())
	copy(p[destinationOffset:], netip.MustParseAddr(to).AsSlice())
	p[21], p[23] = fromPort, toPort
	return p
}

func TestRouter(t *testing.T) {
	const a, b = "10.77.0.1", "10.77.0.2"
	r := newRouter(netmodel.Link{Latency: netmodel.Between(0, time.Second), Loss: netmodel.Bernoulli(0.25)})
	r.deviceOf[netip.MustParseAddr(b)] = 0
	now := time.Now()
	const count = 4000
	for i := range count {
		r.route(ipv4Packet(protocolTCP, a, b, 1, 2), now.Add(time.Duration(i)*time.Microsecond))
	}
	if n := len(r.pending); math.Abs(float64(n)/count-0.75) > 0.03 {
		t.Errorf("route() queued %d of %d packets, want about 75 %%", n, count)
	}
	var last packet
	for r.pending.Len() > 0 {
		p := r.next()
		if p.seq < last.seq || p.due.Before(last.due) {
			t.Fatalf("next() returned TCP packet %d after %d, want them in order and with non-decreasing due times",
				p.seq, last.seq)
		}
		last = p
	}
	const udp = 17
	for range count {
		r.route(ipv4Packet(udp, a, b, 1, 2), now)
	}
	reordered := false
	for last = (packet{}); r.pending.Len() > 0; {
		p := r.next()
		reordered = reordered || p.seq < last.seq
		last = p
	}
	if !reordered {
		t.Error("next() returned all UDP datagrams in order, want some reordered")
	}
	for _, data := range [][]byte{nil, {0x60}, ipv4Packet(udp, a, "224.0.0.1", 1, 2)} {
		r.route(data, now)
	}
	if len(r.pending) > 0 {
		t.Errorf("route() queued %d packets that are malformed or for an unknown address, want 0", len(r.pending))
	}
}

func sample(n int, d netmodel.Dist) []time.Duration {
	r := rand.New(rand.NewPCG(7, uint64(n)))
	all := make([]time.Duration, n)
	for i := range all {
		all[i] = d.Draw(r)
	}
	return all
}

func TestVerdicts(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		real, simulated netmodel.Dist
		n, m            int
		want            verdict
	}{
		{netmodel.Normal(10*s, s), netmodel.Normal(10*s, s), 30, 150, same},
		{netmodel.Normal(10*s, s), netmodel.Normal(10*s, s), 2000, 10000, same},
		{netmodel.Normal(10*s, s), netmodel.Normal(10*s+s/2, s), 2000, 10000, near},
		{netmodel.Normal(10*s, s), netmodel.Normal(14*s, s), 30, 150, differs},
		{netmodel.Normal(10*s, s), netmodel.Normal(10*s, 3*s), 2000, 10000, differs},
	} {
		got := compare(Plan{}, Put, sample(c.n, c.real), sample(c.m, c.simulated))
		if got.verdict != c.want {
			t.Errorf("compare() = %s at distance %.3f, want %s", got.verdict, got.distance, c.want)
		}
		if explained := explanations([]comparison{got}) != ""; explained == (c.want == same) {
			t.Errorf("explanations() for the verdict %s is non-empty: %t, want %t", got.verdict, explained, !explained)
		}
	}
}

func TestTableIsMarkdown(t *testing.T) {
	var out strings.Builder
	link := Link{Delay: 5 * time.Millisecond, Jitter: time.Millisecond, Loss: 0.02}
	all := []time.Duration{time.Millisecond, 1500 * time.Microsecond, 2 * time.Second}
	if err := writeTable(&out, []comparison{compare(Plan{Link: link}, Get, all, all)}); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if len(lines) != 3 {
		t.Fatalf("writeTable() printed %d lines, want 3:\n%s", len(lines), out.String())
	}
	for _, word := range []string{"5ms ± 1ms, 2 % loss", "get", "1.5 ms", "2.00 s", "0.00", "same"} {
		if !strings.Contains(lines[2], word) {
			t.Errorf("writeTable() printed the row %q, want it to contain %q", lines[2], word)
		}
	}
	for _, line := range lines {
		if strings.Count(line, "|") != strings.Count(lines[0], "|") {
			t.Errorf("row %q has %d separators, want %d", line, strings.Count(line, "|"), strings.Count(lines[0], "|"))
		}
	}
}
