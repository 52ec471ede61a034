package consensus_test

import (
	"errors"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/consensus"
	"tribune/netmodel"
	"tribune/sim/simdisk"
)

// run starts a server whose changes of leadership the test does not read.
func (s *server) run() {
	s.group.t.Helper()
	if err := s.start(); err != nil {
		s.group.t.Fatalf("start() of %s = %v, want nil", s.id, err)
	}
	node, done := s.node, s.done
	go func() {
		for {
			select {
			case <-node.Leadership():
			case <-done:
				return
			}
		}
	}()
}

func (g *group) stop() {
	for _, s := range g.servers {
		s.stop()
	}
}

// settle waits for a leader, and lets it commit a command. It returns at a moment at which the followers have that command, and
// raft has no request under way.
func (g *group) settle() (leader *server, followers []*server) {
	g.t.Helper()
	leads := func(s *server) bool { return s.node != nil && !s.node.Closed() && s.node.IsLeader() }
	for deadline := time.Now().Add(time.Minute); !slices.ContainsFunc(g.servers, leads); time.Sleep(time.Second) {
		if time.Now().After(deadline) {
			g.t.Fatal("no server leads after a minute, want one")
		}
	}
	leader = g.servers[slices.IndexFunc(g.servers, leads)]
	time.Sleep(2 * time.Second)
	if err := leader.node.Barrier(g.t.Context()); err != nil { // without it, the leader has no lease
		g.t.Fatalf("Barrier() at %s = %v, want nil", leader.id, err)
	}
	if _, _, err := leader.node.Apply(g.t.Context(), []byte("settled")); err != nil {
		g.t.Fatalf("Apply() at %s = %v, want nil", leader.id, err)
	}
	time.Sleep(20 * time.Millisecond) // raft's next request comes after at least 50 ms
	return leader, slices.DeleteFunc(slices.Clone(g.servers), func(s *server) bool { return s == leader })
}

// inGroupOfThree runs f in a group that has settled.
func inGroupOfThree(t *testing.T, f func(t *testing.T, g *group, leader *server, followers []*server)) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		g := newGroup(t, l, 3, func(c *consensus.Config) { c.SegmentSize = 1 << 20 })
		defer g.stop()
		for _, s := range g.servers {
			s.run()
		}
		leader, followers := g.settle()
		f(t, g, leader, followers)
	})
}

// beginApply calls Apply in the background.
func (s *server) beginApply(command string) <-chan error {
	result := make(chan error, 1)
	go func() {
		_, _, err := s.node.Apply(s.group.t.Context(), []byte(command))
		result <- err
	}()
	return result
}

func (s *server) wantLastEntry(want string) {
	s.group.t.Helper()
	if e, err := s.node.Entry(s.node.Status().Last); err != nil || string(e.Data) != want {
		s.group.t.Fatalf("the last entry of %s is %q, %v; want %q", s.id, e.Data, err, want)
	}
}

// wantApplied stops the servers, and compares their state machines.
func (g *group) wantApplied(want ...string) {
	g.t.Helper()
	time.Sleep(time.Second)
	g.stop()
	for _, s := range g.servers {
		if !slices.Equal(s.fsm.applied, want) {
			g.t.Errorf("%s has applied %q, want %q", s.id, s.fsm.applied, want)
		}
	}
}

func TestWriteWaitsForTheSlowerOfTwoSyncs(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct{ leader, followers time.Duration }{{30 * ms, 30 * ms}, {200 * ms, 30 * ms}, {30 * ms, 200 * ms}} {
		inGroupOfThree(t, func(t *testing.T, _ *group, leader *server, followers []*server) {
			leader.disk.Slow(netmodel.Constant(c.leader))
			for _, s := range followers {
				s.disk.Slow(netmodel.Constant(c.followers))
			}
			start := time.Now()
			err := <-leader.beginApply("a")
			want := max(c.leader, c.followers)
			if took := time.Since(start); err != nil || took < want || took > want+10*ms {
				t.Errorf("Apply() with syncs of %+v = %v after %v, want nil just after %v", c, err, took, want)
			}
		})
	}
}

func TestNothingIsCommittedBeforeTheLeaderHasIt(t *testing.T) {
	inGroupOfThree(t, func(t *testing.T, g *group, leader *server, followers []*server) {
		before := leader.node.Status().Committed
		resume := leader.disk.Stall()
		defer resume()
		result := leader.beginApply("a")
		time.Sleep(5 * time.Second)
		for _, s := range followers {
			s.wantLastEntry("a")
		}
		for _, s := range g.servers {
			if got := s.node.Status().Committed; got != before || len(result) > 0 {
				t.Errorf("during the leader's stall: %s has committed entry %d, Apply() has returned: %t; want %d and false",
					s.id, got, len(result) > 0, before)
			}
		}
		resume()
		if err := <-result; err != nil {
			t.Errorf("Apply() after the stall = %v, want nil", err)
		}
		g.wantApplied("settled", "a")
	})
}

func TestChangeOfTheGroupIsNotSentAhead(t *testing.T) {
	inGroupOfThree(t, func(t *testing.T, _ *group, leader *server, followers []*server) {
		resume := leader.disk.Stall()
		defer resume()
		result := make(chan error, 1)
		go func() { result <- leader.node.RemoveServer(followers[0].id) }()
		time.Sleep(time.Second)
		followers[1].wantLastEntry("settled")
		resume()
		if err := <-result; err != nil {
			t.Errorf("RemoveServer() = %v, want nil", err)
		}
	})
}

func TestSuccessorCommitsWhatTheLeaderCouldNotStore(t *testing.T) {
	for name, rule := range map[string]simdisk.FailRule{
		"full disk":   {Op: "write", Glob: "*.wal", Err: syscall.ENOSPC},
		"failed sync": {Op: "sync", Glob: "*.wal"},
	} {
		t.Run(name, func(t *testing.T) {
			inGroupOfThree(t, func(t *testing.T, g *group, leader *server, _ []*server) {
				leader.disk.Slow(netmodel.Constant(10 * time.Millisecond))
				heal := leader.disk.Fail(rule)
				if err := <-leader.beginApply("a"); !errors.Is(err, consensus.ErrUnknownOutcome) {
					t.Errorf("Apply() = %v, want %v", err, consensus.ErrUnknownOutcome)
				}
				leader.stop()
				heal()
				leader.disk.Crash()
				g.settle()
				leader.run()
				g.wantApplied("settled", "a", "settled")
			})
		})
	}
}

func TestStandbyDropsWhatTheOnlyVoterCouldNotStore(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		g := newGroup(t, l, 2, nil)
		defer g.stop()
		voter, standby := g.servers[0], g.servers[1]
		standby.isNonvoter = true
		voter.run()
		standby.run()
		g.settle()
		if err := voter.node.AddNonvoter(standby.id, standby.address); err != nil {
			t.Fatal(err)
		}
		g.settle()

		resume := voter.disk.Stall()
		defer resume()
		result := voter.beginApply("lost")
		time.Sleep(time.Second)
		standby.wantLastEntry("lost")
		heal := voter.disk.Fail(simdisk.FailRule{Op: "write", Glob: "*.wal"})
		resume()
		if err := <-result; !errors.Is(err, consensus.ErrUnknownOutcome) {
			t.Errorf("Apply() = %v, want %v", err, consensus.ErrUnknownOutcome)
		}
		voter.stop()
		heal()
		voter.run()
		g.settle()
		g.wantApplied("settled", "settled", "settled")
	})
}

func TestKeptResponseConfirmsNoLease(t *testing.T) {
	for name, c := range map[string]struct {
		stall       time.Duration
		wantOutcome error
	}{
		"a short stall": {10 * time.Millisecond, nil},
		"a long stall":  {5 * time.Second, consensus.ErrUnknownOutcome}, // raft's next empty request hangs
	} {
		t.Run(name, func(t *testing.T) {
			inGroupOfThree(t, func(t *testing.T, _ *group, leader *server, _ []*server) {
				resume := leader.disk.Stall()
				result := leader.beginApply("a")
				time.Sleep(10 * time.Millisecond)
				leader.machine.Cut()
				defer leader.machine.Heal()
				cut := time.Now()
				time.Sleep(c.stall)
				resume()
				if err := <-result; !errors.Is(err, c.wantOutcome) {
					t.Errorf("Apply() = %v, want %v", err, c.wantOutcome)
				}
				if age := cut.Sub(leader.node.Fresh()); age < 0 || age > 20*time.Millisecond {
					t.Errorf("Fresh() is %v before the leader was cut off, want 0 to 20ms", age)
				}
			})
		})
	}
}

func TestSilentFollowerGetsOneRequestAhead(t *testing.T) {
	inGroupOfThree(t, func(t *testing.T, _ *group, leader *server, followers []*server) {
		defer followers[0].disk.Stall()()
		const writes, allowance = 200, 20
		before := runtime.NumGoroutine()
		for range writes {
			if err := <-leader.beginApply("a"); err != nil {
				t.Fatal(err)
			}
		}
		if got := runtime.NumGoroutine() - before; got > allowance {
			t.Errorf("%d writes have left %d further goroutines, want at most %d", writes, got, allowance)
		}
	})
}
