package harness_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/impl/host"
	"tribune/internal/testenv"
	"tribune/linearizability"
	"tribune/sim/nemesis"
)

// spin lets virtual time advance so slowly that a run never ends.
func spin() {
	for {
		time.Sleep(time.Nanosecond)
	}
}

func joinGroup() {
	_, _ = net.ListenMulticastUDP("udp4", nil, &net.UDPAddr{IP: net.IPv4(239, 1, 2, 3), Port: 5353})
}

// ordinarySystems returns systems that hold up a search, or lack a feature.
func ordinarySystems(with func(func(*harness.System)) harness.System) harness.Systems {
	after := func(first func()) harness.System {
		return with(func(s *harness.System) {
			s.Program = program(func(ctx context.Context, h host.Host) error {
				first()
				return serveRegister(h, func() {}, ctx)
			})
		})
	}
	return harness.Systems{
		"spins": after(func() {
			joinGroup() // its caveat tells the test that the run has begun
			go spin()
		}),
		"joins-group": after(joinGroup),
		// Every case fails, but the smaller ones without a second client never end.
		"spins-when-shrunk": with(func(s *harness.System) {
			s.Faults = nemesis.Mix{Kinds: []string{}}
			s.Clients, s.Duration = 2, 2*time.Second
			s.Check = func([]linearizability.Op) string { return "wrong: deliberate failure" }
			hasSecondClient := false
			s.Generate = func(c *harness.Client) linearizability.Op {
				hasSecondClient = hasSecondClient || c.Name == "client2"
				if c.Operations > 10 && !hasSecondClient {
					spin()
				}
				return generate(c)
			}
		}),
	}
}

// checkSlowCase checks that a message has the command for the only slow case in dir, and returns that case.
func checkSlowCase(t *testing.T, message, dir string) harness.Case {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(dir, "*-slow.yaml")) // the pattern is valid
	if len(files) != 1 || !strings.Contains(message, "-harness.case "+files[0]) {
		t.Fatalf("saved slow cases = %q, want one, and its command in:\n%s", files, message)
	}
	c, err := harness.Load(files[0])
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSearchThatRunsOutOfTimeNamesItsCase(t *testing.T) {
	for name, search := range map[string]func(context.Context, harness.Search) error{
		"Find": func(ctx context.Context, o harness.Search) error {
			_, err := systems().Find(ctx, "spins", o)
			return err
		},
		"Survey": func(ctx context.Context, o harness.Search) error {
			_, err := systems().Survey(ctx, "spins", o)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			logf := func(format string, args ...any) {
				if strings.Contains(fmt.Sprintf(format, args...), "asks for multicast") {
					time.AfterFunc(time.Second, func() { cancel(context.DeadlineExceeded) }) // the case is then an outlier
				}
			}
			dir := t.TempDir()
			err := search(ctx, harness.Search{First: 7, Parallel: 1, Folder: dir, Logf: logf})
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("%s() = %v, want an exceeded deadline", name, err)
			}
			if c := checkSlowCase(t, err.Error(), dir); c.Seed != 7 {
				t.Errorf("the seed of the saved case = %d, want 7", c.Seed)
			}
		})
	}
}

func TestLongShrinkingThatRunsOutOfTimeNamesItsCase(t *testing.T) {
	testenv.Long(t)
	// Nothing tells when a candidate begins. The one that spins comes in the end, so a slow machine gets more time.
	for limit := 4 * time.Second; ; limit *= 2 {
		dir := t.TempDir()
		o := harness.Search{Last: 1, Parallel: 1, Folder: dir, Shrink: limit}
		f, err := systems().Find(t.Context(), "spins-when-shrunk", o)
		if err != nil || f == nil || !f.Stopped {
			t.Fatalf("Find() with %v for shrinking = %+v, %v; want a finding whose shrinking has stopped", limit, f, err)
		}
		if strings.Contains(f.String(), "was waiting for a case") && checkSlowCase(t, f.String(), dir).Clients == 1 {
			return
		}
		t.Logf("after %v, the finding does not name the case with one client:\n%v", limit, f)
	}
}

func TestMulticastCausesACaveat(t *testing.T) {
	r, err := systems().Run(t.Context(), harness.Case{System: "joins-group", Seed: 1})
	if err != nil || r.Problem != "" || !strings.Contains(fmt.Sprint(r.Caveats), "asks for multicast") {
		t.Errorf("Run(): problem %q, caveats %q, %v; want only a caveat about multicast", r.Problem, r.Caveats, err)
	}
}
