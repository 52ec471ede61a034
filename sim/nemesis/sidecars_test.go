package nemesis_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"tribune/impl/host"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// writeWithoutSync leaves much that a power failure can lose.
func writeWithoutSync(ctx context.Context, _ host.Host, _ *slog.Logger) error {
	for i := range 32 {
		if err := os.WriteFile(fmt.Sprint("/tmp/", i), []byte(strings.Repeat("x", 1<<12)), 0o600); err != nil {
			return err
		}
	}
	<-ctx.Done()
	return nil
}

// restarts lists the later starts of processes, with their times, sorted.
func (s *fixture) restarts() (all []string) {
	for _, e := range s.events {
		if e.Kind == trace.Life && strings.HasPrefix(e.Text, "start ") && e.At > 0 {
			all = append(all, e.Node+" "+e.At.Truncate(time.Second).String())
		}
	}
	slices.Sort(all)
	return all
}

// sidecarCases are test cases in which n1 has the sidecar n1/side.
func sidecarCases() map[string]testCase {
	cast := topology()
	cast.Sidecars = []string{"n1/side"}
	all := map[string]testCase{}
	add := func(name string, check func(*fixture), faults ...nemesis.Fault) {
		all["sidecar: "+name] = testCase{topology: &cast, recorded: true, program: writeWithoutSync, faults: faults, check: check}
	}

	both := []string{"n1 2s", "n1/side 2s"}
	for _, c := range []struct {
		kind, target string
		hit          string
		restarts     []string
	}{
		{"kill", "n1", "n1", []string{"n1 2s"}},
		{"kill", "n1/side", "n1/side", []string{"n1/side 2s"}},
		{"restart", "n1/side", "n1/side", []string{"n1/side 2s"}},
		{"wipe", "n1/side", "n1/side", []string{"n1/side 2s"}},
		{"pause", "n1/side", "n1/side", nil},
		{"disk-full", "n1/side", "n1/side", nil},
		{"power", "n1", "n1", both},
		{"power", "n1/side", "n1", both},
		{"power", "n1, n1/side", "n1", both},
		{"readdress", "n1/side", "n1", both},
		{"rename", "n1", "n1", both},
		{"reset", "n1/side", "n1", nil},
	} {
		add(c.kind+" of "+c.target, func(s *fixture) {
			if got := s.nemesis.Log()[0].Nodes; !slices.Equal(got, []string{c.hit}) {
				s.errorf("the fault hit %q, want %s", got, c.hit)
			}
			if got := s.restarts(); !slices.Equal(got, c.restarts) {
				s.errorf("the restarts are %q, want %q", got, c.restarts)
			}
		}, timed(c.kind, c.target, time.Second, time.Second))
	}

	add("no start while the power is off", func(s *fixture) {
		if got, want := s.restarts(), []string{"n1 5s", "n1/side 5s"}; !slices.Equal(got, want) {
			s.errorf("the restarts are %q, want %q", got, want)
		}
	}, timed("kill", "n1/side", time.Second, 2*time.Second), timed("power", "n1", 2*time.Second, 3*time.Second))

	add("losses", func(s *fixture) {
		lost := s.nemesis.Log()[0].Lost
		if len(lost) != 2 || !strings.HasPrefix(lost[0], "n1 lost") || !strings.HasPrefix(lost[1], "n1/side lost") {
			s.errorf("the power failure has the losses %q, want those of n1 and of n1/side", lost)
		}
	}, timed("power", "n1", time.Second, time.Second))

	// A start of the sidecar is a hit only for a fault that names it.
	onStart := func(of string) nemesis.Fault {
		f := timed("pause", "here", time.Second, time.Second)
		f.On = "process-start"
		f.Of = of
		return f
	}
	add("triggers", func(s *fixture) {
		s.checkLog("1s kill -9 of n1/side", "2s n1/side is paused, on process-start")
		if want := (nemesis.Hit{At: time.Second, Point: "process-killed", Node: "n1/side", Nth: 1}); !slices.Contains(s.hits, want) {
			s.errorf("Recorder.Hits() = %v, want %v among them", s.hits, want)
		}
	}, timed("kill", "n1/side", time.Second, time.Second), onStart("n1/side"), onStart("n1"), onStart(""))
	return all
}
