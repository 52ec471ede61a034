package harness_test

import (
	"context"
	"errors"
	"maps"
	"os"
	"syscall"
	"testing"
	"time"

	"tribune/harness"
	"tribune/impl/host"
	"tribune/linearizability"
	"tribune/sim/nemesis"
)

func TestMain(m *testing.M) { systems().Main(m) }

// startTime is when the test program began, in real time.
var startTime = time.Now()

// doAfterUncontrolledDelay waits for a time that depends on startTime, which the simulation does not control.
func doAfterUncontrolledDelay(ctx context.Context, c *harness.Client, o *linearizability.Op) error {
	time.Sleep(time.Duration(startTime.Nanosecond()))
	return doRegister(ctx, c, o)
}

// failingCheck reports a problem in every history of at least 200 operations, and panics on shorter ones.
func failingCheck(history []linearizability.Op) string {
	if len(history) < 200 {
		panic("history too short")
	}
	return "wrong: deliberate failure"
}

// unknownOpCheck reports an anomaly with an operation that does not exist.
func unknownOpCheck(history []linearizability.Op) []linearizability.Anomaly {
	return []linearizability.Anomaly{{Kind: "wrong", Ops: []int{len(history)}}}
}

// panickingCheck is a Check that always panics.
func panickingCheck([]linearizability.Op) string { panic("cannot count") }

// systems returns the systems that the tests run. Most are variations of "right", which keeps a value in memory.
func systems() harness.Systems {
	right := harness.System{
		Nodes: []string{"n"}, Generate: generate, Do: doRegister, Duration: 10 * time.Second, Settle: time.Second,
		Program: program(func(ctx context.Context, h host.Host) error { return serveRegister(h, func() {}, ctx) }),
		Faults:  nemesis.Mix{Kinds: []string{"loss", "slow-link"}},
	}
	with := func(change func(*harness.System)) harness.System {
		s := right
		change(&s)
		return s
	}
	requests := 0
	panics := program(func(ctx context.Context, h host.Host) error {
		return serveRegister(h, func() {
			if requests++; requests == 40 {
				go func() { panic("bug at request 40") }()
			}
		}, ctx)
	})
	all := harness.Systems{
		"right":   right,
		"forgets": with(func(s *harness.System) { s.Faults.Kinds, s.Faults.Percent = []string{"kill"}, 100 }),
		"unlucky": with(func(s *harness.System) {
			s.Faults = nemesis.Mix{Kinds: []string{"loss", "slow-link", "pause", "kill", "throttle", "flap"}, Percent: 100,
				Triggers: []nemesis.Trigger{}}
			s.Check = unluckyLoss
		}),
		"panics": with(func(s *harness.System) { s.Program = panics }),
		"hangs":  with(func(s *harness.System) { s.Program = program(hangingRegister) }),
		"may-panic": with(func(s *harness.System) {
			s.Program, s.MayPanic, s.Check = panics, true, func([]linearizability.Op) string { return "" }
		}),
		"returns-error": with(func(s *harness.System) {
			s.Program = program(func(context.Context, host.Host) error { return errors.New("no settings") })
		}),
		"never-responds": with(func(s *harness.System) {
			s.Timeout = 30 * time.Second
			s.Do = func(ctx context.Context, _ *harness.Client, _ *linearizability.Op) error {
				<-ctx.Done()
				return ctx.Err()
			}
		}),
		"unknown-op-id": with(func(s *harness.System) { s.Anomalies = unknownOpCheck }),
		"exits": with(func(s *harness.System) {
			s.Program = program(func(context.Context, host.Host) error { os.Exit(3); return nil })
		}),
		"execs": with(func(s *harness.System) {
			s.Program = program(func(context.Context, host.Host) error { return syscall.Exec("/bin/ls", nil, nil) })
		}),
		"invalid-utf8": with(func(s *harness.System) {
			s.Generate = func(c *harness.Client) linearizability.Op {
				return linearizability.Op{Kind: linearizability.Put, Key: "register", Value: string([]byte{0xff, byte(c.Operations)})}
			}
		}),
		"generate-panics": with(func(s *harness.System) {
			s.Generate = func(*harness.Client) linearizability.Op { panic("nothing to generate") }
		}),
		"do-hangs": with(func(s *harness.System) {
			s.Do = func(context.Context, *harness.Client, *linearizability.Op) error { select {} }
		}),
		"check-panics":     with(func(s *harness.System) { s.Check = panickingCheck }),
		"check-fails":      with(func(s *harness.System) { s.Check = failingCheck }),
		"nondeterministic": with(func(s *harness.System) { s.Do = doAfterUncontrolledDelay }),
		"random-panic":     with(randomPanic),
		"elected":          with(alternateLeaders),
		"on-loopback": with(func(s *harness.System) {
			s.Program = program(func(ctx context.Context, h host.Host) error {
				if _, err := h.Network().Listen(ctx, "tcp", "127.0.0.1:1"); err != nil {
					return err
				}
				<-ctx.Done()
				return nil
			})
		}),
	}
	maps.Copy(all, agreeSystems())
	maps.Copy(all, actionSystems())
	maps.Copy(all, exerciseSystems(with))
	maps.Copy(all, hazardSystems())
	maps.Copy(all, surveySystems())
	maps.Copy(all, plantedSystems())
	maps.Copy(all, workloadSystems())
	maps.Copy(all, journalSystems())
	maps.Copy(all, ledgerSystems())
	maps.Copy(all, depotSystems())
	maps.Copy(all, shelfSystems())
	maps.Copy(all, relaySystems())
	maps.Copy(all, traySystems())
	maps.Copy(all, serviceSystems())
	maps.Copy(all, sidecarSystems())
	maps.Copy(all, applicationSystems())
	maps.Copy(all, gapSystems())
	maps.Copy(all, variantSystems())
	maps.Copy(all, invalidSystems(with))
	maps.Copy(all, ordinarySystems(with))
	return all
}
