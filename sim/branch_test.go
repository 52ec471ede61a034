package sim_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/impl/host"
	"tribune/internal/testenv"
	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/simdisk"
	"tribune/sim/simnet"
	"tribune/sim/trace"
)

// A probe sets up a world, and returns a function whose result depends on one random stream alone.
type probe struct {
	schedule sim.Schedule
	start    func(s *fixture) (sample func() any)
}

func probes() map[string]probe {
	return map[string]probe{
		"Stream": {start: func(s *fixture) func() any {
			r := s.Stream("client")
			return func() any { return r.Uint64() }
		}},
		"world": {start: func(*fixture) func() any { return func() any { return rand.Uint64() } }},
		"process": {start: func(s *fixture) func() any {
			n := s.node("n")
			n.Boot()
			return func() any { return randomOn(n) }
		}},
		"later process": {start: func(s *fixture) func() any {
			n := s.node("n")
			return func() any {
				n.Boot()
				defer n.Kill()
				return randomOn(n)
			}
		}},
		"link": {start: latencies},
		"link rule": {start: func(s *fixture) func() any {
			var value uint64
			s.Net().Add(simnet.Rule{Name: "probe", Start: func() simnet.Decide {
				return func(_ *simnet.Packet, _ time.Duration, r *rand.Rand) simnet.Verdict {
					value = r.Uint64()
					return simnet.Pass()
				}
			}})
			send := latencies(s)
			return func() any { send(); return value }
		}},
		"disk": {start: func(s *fixture) func() any {
			d := s.nodeWith("n", sim.Clock{}, simdisk.Options{Sync: netmodel.LogNormal(time.Millisecond, 0.4)}).Disk()
			f, err := d.OpenFile("file", os.O_CREATE|os.O_WRONLY, 0o644)
			s.must(err)
			return func() any {
				begin := s.Now()
				s.must(f.Sync())
				return s.Now() - begin
			}
		}},
		"disk rule": {start: func(s *fixture) func() any {
			d := s.node("n").Disk()
			d.Fail(simdisk.FailRule{Name: "probe", Probability: 0.5})
			return func() any { return d.SyncDir("/") == nil }
		}},
		"shuffle": {start: turnOrder},
		"pct":     {sim.Schedule{Kind: "pct", Depth: 1, Window: 1 << 30}, turnOrder},
	}
}

func randomOn(n *sim.Node) (value uint64) {
	n.Do(func() { value = rand.Uint64() })
	return value
}

// latencies is a probe of the latency of a datagram between two nodes.
func latencies(s *fixture) func() any {
	from, err := s.node("a").Stack().ListenPacket(context.Background(), "udp", ":1")
	s.must(err)
	to, err := s.node("b").Stack().ListenPacket(context.Background(), "udp", ":1")
	s.must(err)
	return func() any {
		begin := s.Now()
		_, err := from.WriteTo([]byte("x"), &net.UDPAddr{IP: net.IPv4(10, 0, 0, 2), Port: 1})
		s.must(err)
		_, _, err = to.ReadFrom(make([]byte, 1))
		s.must(err)
		return s.Now() - begin
	}
}

// turnOrder is a probe of the order in which a node's goroutines run after they all become runnable at once.
func turnOrder(s *fixture) func() any {
	var order []int
	var done sync.WaitGroup
	wake := make([]chan struct{}, 8)
	for i := range wake {
		wake[i] = make(chan struct{}, 1)
	}
	s.node("n").Start(func(ctx context.Context, _ host.Host, _ *slog.Logger) error {
		for i := range wake {
			go func() {
				for range wake[i] {
					order = append(order, i)
					done.Done()
				}
			}()
		}
		<-ctx.Done()
		return nil
	})
	return func() any {
		order = nil
		done.Add(len(wake))
		for _, c := range wake {
			c <- struct{}{}
		}
		done.Wait()
		return order
	}
}

type probeInput struct {
	Probe    string
	Branches []sim.Branch
}

const samples = 60 // one per second

// runProbe is the main function of a child process. It prints the samples of a probe, one per line.
func runProbe(in []byte, out io.Writer) {
	var o probeInput
	if err := json.Unmarshal(in, &o); err != nil {
		panic(err)
	}
	p := probes()[o.Probe]
	recording := trace.NewRecording(nil, 0)
	options := sim.Options{Seed: 1, Model: netmodel.LAN(), Schedule: p.schedule, Branches: o.Branches, Trace: recording}
	err := sim.Run(options, func(w *sim.World) {
		sample := p.start(&fixture{w, recording, out})
		for i := range samples {
			time.Sleep(time.Duration(i)*time.Second + time.Second/2 - w.Now())
			fmt.Fprintln(out, sample())
		}
	})
	if err != nil {
		panic(err)
	}
}

func TestLongBranchReseedsEveryStream(t *testing.T) {
	testenv.Long(t)
	for name := range probes() {
		t.Run(name, func(t *testing.T) {
			run := func(branches ...sim.Branch) []string {
				in, _ := json.Marshal(probeInput{name, branches})
				out, err := launch.Output(t.Context(), launch.Spec{Main: "probe", Input: in})
				lines := strings.Split(strings.TrimSpace(string(out)), "\n")
				if err != nil || len(lines) != samples {
					t.Fatalf("run with branches %v: %d lines, error %v; want %d lines:\n%s",
						branches, len(lines), err, samples, out)
				}
				return lines
			}
			first, second := sim.Branch{At: 20 * time.Second, Seed: 2}, sim.Branch{At: 40 * time.Second, Seed: 3}
			branch := run(first)
			for _, c := range []struct {
				what  string
				other []string
				equal int // number of leading samples that must be equal
			}{
				{"no branch", run(), 20},
				{"another seed", run(sim.Branch{At: first.At, Seed: 3}), 20},
				{"a second branch", run(first, second), 40},
				{"the same branch", run(first), samples},
			} {
				if got, want := c.other[:c.equal], branch[:c.equal]; !slices.Equal(got, want) {
					t.Errorf("with %s, the first %d samples = %v, want %v", c.what, c.equal, got, want)
				}
				if got := c.other[c.equal:]; len(got) > 0 && slices.Equal(got, branch[c.equal:]) {
					t.Errorf("with %s, the later samples = %v, want different samples", c.what, got)
				}
			}
		})
	}
}
