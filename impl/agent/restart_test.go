package agent_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/agent"
	"tribune/impl/config"
	"tribune/impl/request/cutoff"
	"tribune/internal/testenv"
	"tribune/netmodel"
	"tribune/sim/simnet"
)

func defaultTiming(c *config.Config) { c.Raft.Multiplier = config.Default().Raft.Multiplier }

// lockSite is a cluster with the default timing, and a client agent through which a program holds a lock.
type lockSite struct {
	world
	servers []*agent.Agent
	holder  machine
	client  *capi.Client
	lost    <-chan struct{} // closed when the program learns that it has lost the lock
}

func withLockSite(t *testing.T, servers int, f func(*lockSite)) {
	inWorld(t, func(w world) {
		w.lab.Net().Add(simnet.Slow("latency", nil, netmodel.Between(200*time.Microsecond, 2*time.Millisecond)))
		s := &lockSite{world: w, servers: make([]*agent.Agent, servers), holder: w.machine(9)}
		for i := range servers {
			s.startServer(i)
			defer func() { w.close(s.servers[i]) }()
		}
		a := s.holder.start(joinServers(servers, false))
		defer w.close(a)
		s.holder.waitReady(a)
		time.Sleep(5 * time.Second) // until the node is in the catalog
		s.client = s.holder.client(a)
		lock, err := s.client.LockKey("lock")
		if err != nil {
			w.Fatal(err)
		}
		if s.lost, err = lock.Lock(nil); err != nil {
			w.Fatal(err)
		}
		defer func() { _ = lock.Unlock() }() // fails if the holder is cut off
		time.Sleep(time.Second)              // until the program watches its lock
		f(s)
	})
}

func (s *lockSite) startServer(i int) {
	s.servers[i] = s.machine(i+1).start(joinServers(len(s.servers), true), defaultTiming)
}

func (s *lockSite) leader() int {
	return slices.IndexFunc(s.servers, func(a *agent.Agent) bool { return a.Server().Raft().IsLeader() })
}

// writeAndRead sends requests without a pause until ctx ends. They must all succeed quickly.
func (s *lockSite) writeAndRead(ctx context.Context, key string, mode capi.QueryOptions) {
	for ctx.Err() == nil {
		start := time.Now()
		_, putErr := s.client.KV().Put(&capi.KVPair{Key: key}, nil)
		_, _, getErr := s.client.KV().Get(key, &mode)
		if took := time.Since(start); putErr != nil || getErr != nil || took > time.Second {
			s.Errorf("Put(%s), Get() = %v, %v after %v; want success within 1s", key, putErr, getErr, took)
		}
	}
}

// underLoad calls f while requests are in flight.
func (s *lockSite) underLoad(f func()) {
	ctx, cancel := context.WithCancel(s.Context())
	var wg sync.WaitGroup
	for i, mode := range []capi.QueryOptions{{}, {RequireConsistent: true}, {AllowStale: true}} {
		wg.Go(func() { s.writeAndRead(ctx, fmt.Sprint("key", i), mode) })
	}
	time.Sleep(30 * time.Millisecond)
	f()
	time.Sleep(30 * time.Millisecond)
	cancel()
	wg.Wait()
}

func (s *lockSite) restart(i int) {
	s.underLoad(func() { s.close(s.servers[i]) })
	time.Sleep(rand.N(12 * time.Second)) // gossip may or may not notice
	s.underLoad(func() { s.startServer(i) })
	time.Sleep(3 * time.Second)
}

func (s *lockSite) wantLock() {
	s.Helper()
	select {
	case <-s.lost:
		s.Error("the channel of Lock() is closed, want the lock to be held")
	default:
	}
}

func TestLongRollingRestartFailsNothing(t *testing.T) {
	testenv.Long(t)
	for _, servers := range []int{3, 5} {
		t.Run(fmt.Sprint(servers), func(t *testing.T) {
			withLockSite(t, servers, func(s *lockSite) {
				for i := range servers {
					s.restart(i)
				}
				s.restart(s.leader())
				s.wantLock()
			})
		})
	}
}

func TestLongLeaveOfServerFailsNoWrite(t *testing.T) {
	testenv.Long(t)
	withLockSite(t, 3, func(s *lockSite) {
		for i, a := range s.servers {
			s.underLoad(func() {
				s.machineOf[a].Do(func() {
					if err := a.Leave(s.Context()); err != nil {
						s.Error(err)
					}
				})
				s.close(a)
			})
			s.startServer(i)
			time.Sleep(20 * time.Second)
		}
		s.wantLock()
	})
}

func TestLongLockOutlastsBrokenConnections(t *testing.T) {
	testenv.Long(t)
	withLockSite(t, 3, func(s *lockSite) {
		for range 2 {
			for i, a := range s.servers {
				s.machineOf[a].Do(func() {
					if err := a.Server().Close(); err != nil { // without Drain, as in a crash
						s.Error(err)
					}
				})
				s.close(a)
				s.startServer(i)
				s.eventually(time.Minute, func() error {
					_, err := s.client.KV().Put(&capi.KVPair{Key: "key"}, nil)
					return err
				})
				time.Sleep(8 * time.Second)
			}
		}
		s.wantLock()
	})
}

// cutOffHolder partitions the holder and some servers from the others. The holder must learn that it has lost the lock
// before the majority can pass it on.
func (s *lockSite) cutOffHolder(with ...int) {
	s.partition([]string{s.holder.labMachine.Name()}, with)
	select {
	case <-s.lost:
	case <-time.After(cutoff.Bound):
		s.Errorf("the channel of Lock() is open %v after the holder and the servers %v were cut off, want it closed", cutoff.Bound, with)
	}
}

// partition cuts off some machines and servers from the other servers.
func (s *lockSite) partition(minority []string, with []int) {
	var majority []string
	for i, a := range s.servers {
		if name := s.machineOf[a].Name(); slices.Contains(with, i) {
			minority = append(minority, name)
		} else {
			majority = append(majority, name)
		}
	}
	s.lab.Net().Add(simnet.Block("partition", simnet.Between(minority, majority)))
}

func TestIsolatedHolderIsTold(t *testing.T) {
	withLockSite(t, 3, func(s *lockSite) { s.cutOffHolder() })
}

func TestLongHolderInMinorityIsTold(t *testing.T) {
	testenv.Long(t)
	for i := range 5 { // the leader, the holder's server, and others
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			withLockSite(t, 5, func(s *lockSite) { s.cutOffHolder(i, (i+1)%5) })
		})
	}
}

// The holder's agent uses one of the three servers. Whichever that is, the other two confirm it.
func TestLongLockOutlastsLossOfOneServer(t *testing.T) {
	testenv.Long(t)
	for _, reachable := range []bool{false, true} {
		for i := range 3 {
			t.Run(fmt.Sprint(i, reachable), func(t *testing.T) {
				withLockSite(t, 3, func(s *lockSite) {
					if reachable {
						s.partition(nil, []int{i})
					} else {
						s.machineOf[s.servers[i]].Cut()
					}
					time.Sleep(time.Minute)
					s.wantLock()
				})
			})
		}
	}
}

func TestLeaderStopsWithoutSuccessor(t *testing.T) {
	withLockSite(t, 3, func(s *lockSite) {
		leader := s.servers[s.leader()]
		s.machineOf[leader].Cut()
		start := time.Now()
		s.machineOf[leader].Do(leader.Server().Drain)
		if took := time.Since(start); took > 4*time.Second {
			s.Errorf("Drain() on an isolated leader took %v, want at most 4s", took)
		}
	})
}

func TestDrainingServerReportsCompletedWrite(t *testing.T) {
	withOnlyServer(t, func(server, client *wanAgent) {
		time.AfterFunc(time.Second, server.disk.Stall())
		var writer sync.WaitGroup
		// A write that is repeated after its success would return false.
		writer.Go(func() { client.expect("PUT", "/v1/kv/new?cas=0", "", http.StatusOK, "true") })
		time.Sleep(100 * time.Millisecond)
		server.stop()
		*server = server.startWANAgent(1)
		writer.Wait()
	})
}
