//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"time"

	consulapi "github.com/hashicorp/consul/api"
	"golang.org/x/sync/errgroup"
)

// The disruptions of a site's servers, during which applications write.
const (
	rollingRestart operation = "rolling restart" // the graceful restart of each server in turn
	killedLeader   operation = "killed leader"   // SIGKILL: the kernel closes its connections
	frozenLeader   operation = "frozen leader"   // SIGSTOP: its connections stay open, and nothing responds
	sickLeader     operation = "sick leader"     // its syncs become slow, while its heartbeats go on

	sickLeaderShortTimeout operation = "sick leader with multiplier 1" // the same with etcd's election timeout
)

const (
	disruptionRounds = 3
	disruptionAgents = 9 // each has a writer and a lock holder
	writePause       = 100 * time.Millisecond
)

// selectedDisruptions returns the disruptions to measure.
func (s *study) selectedDisruptions() []operation {
	all := []operation{rollingRestart, killedLeader, frozenLeader, sickLeader, sickLeaderShortTimeout}
	return slices.DeleteFunc(all, func(op operation) bool { return !s.selects(partSite, op) })
}

// disruptedSystems returns the systems that are measured under a disruption.
func (s *study) disruptedSystems(op operation) []system {
	systems := s.consulSystems(s.protection)
	if isSickness(op) {
		if !s.hasSickLeader {
			return nil
		}
		systems = s.consulSystems(nil) // like etcd
	}
	if i := slices.IndexFunc(s.systems, isEtcd); i >= 0 && slices.Contains(etcdDisruptions(), op) {
		systems = append(systems, s.systems[i])
	}
	return systems
}

// etcdDisruptions returns the disruptions under which etcd is measured too.
func etcdDisruptions() []operation { return []operation{killedLeader, sickLeader} }

// restartPause returns how long a restarted server runs before the next one stops.
func (o options) restartPause() time.Duration { return 5 * o.duration }

// aftermath returns how long the clients go on once a lost leader has a successor. Requests may still fail then, until
// gossip has detected the loss.
func (o options) aftermath() time.Duration { return 15 * o.duration }

// describeDisruptions returns the paragraph of the method about restarts and lost leaders.
func (s *study) describeDisruptions() string {
	return fmt.Sprintf("In a rolling restart, each of three protected servers with the default raft timing gets SIGTERM, the "+
		"leader last, and starts again once it has exited. The next one stops %v after a consistent read has succeeded there, "+
		"if autopilot reports the cluster healthy. A killed leader of such a cluster gets SIGKILL, and a frozen one SIGSTOP. "+
		"Neither returns, and the clients go on for %v after the next leader has taken over. "+
		"At each of %d client agents, one client writes a key with pauses of %v, and "+
		"another holds a lock with Consul's Go client and the retries of consul lock. An outage is the time between two "+
		"successful writes of one client, which waits for each response without a timeout. "+
		"The default election timeout is 5 s in Tribune and Consul, and 1 s in etcd. Of these, etcd is measured only with a killed leader, "+
		"without protection or locks. Its clients write at the followers, and repeat a write after %v.",
		s.restartPause(), s.aftermath(), disruptionAgents, writePause, followerWriteTimeout)
}

// measureDisruption starts three servers and the client agents, and disrupts the servers once.
func (s *study) measureDisruption(ctx context.Context, sys consul, op operation, agents int) error {
	sys.defaultTiming = true
	return s.withSite(ctx, sys, siteSize{agents: agents}, func(servers *cluster, t *site) error {
		ctx := t.entry.ctx
		var locks []heldLock
		for n := range agents {
			lock, err := t.holdLock(ctx, n)
			if err != nil {
				return err
			}
			defer lock.release()
			locks = append(locks, lock)
		}
		t.failed.reset()
		outage, err := t.whileWriting(ctx, func() error { return s.disrupt(ctx, servers, op) })
		t.failed.print(os.Stderr, fmt.Sprintf("%s, %s", sys.name(), op))
		if err != nil {
			return err
		}
		lost := 0
		for _, lock := range locks {
			if lock.isLost() {
				lost++
			}
		}
		s.results.add(sys, pathServers, op, map[metric]float64{
			longestOutage: outage.Seconds(), failures: float64(t.failed.total()), lostLocks: float64(lost),
		})
		return nil
	})
}

// followerWriteTimeout gives etcd its best case. A follower sends a write to its lost leader only once, and would keep the
// client waiting for 7 s, long after the election. It also makes a sick leader's slow writes count as an outage.
const followerWriteTimeout = 200 * time.Millisecond

// measureKilledEtcdLeader is measureDisruption for a system without client agents.
func (s *study) measureKilledEtcdLeader(ctx context.Context, sys system) error {
	return s.measureAtFollowers(ctx, sys, killedLeader, func(l *load, leader int) error {
		l.cluster.kill(leader)
		return s.outlastLoss(l.cluster.ctx, l, leader)
	})
}

// measureAtFollowers starts three servers, and calls disrupt while clients write at the followers. The load that it
// passes has a client of each server.
func (s *study) measureAtFollowers(ctx context.Context, sys system, op operation, disrupt func(l *load, leader int) error) error {
	return s.withProcesses(ctx, sys, pathServers, func(servers *cluster) error {
		ctx := servers.ctx
		l, err := servers.connectClients(pathServers, func(client int) int { return client })
		if err != nil {
			return err
		}
		defer l.close()
		if err := l.await(ctx, kvWrite); err != nil {
			return err
		}
		leader, err := l.findLeader(ctx)
		if err != nil {
			return err
		}
		const followers = pathServers - 1
		followerOf := func(writer int) int { return (leader + 1 + writer%followers) % pathServers }
		writers, err := servers.connectClients(disruptionAgents, followerOf)
		if err != nil {
			return err
		}
		defer writers.close()
		t := &site{entry: servers}
		write := func(ctx context.Context, writer, _ int) error {
			c := writers.clients[writer]
			return t.retry(ctx, c.server, kvWrite, func() error {
				ctx, cancel := context.WithTimeout(ctx, followerWriteTimeout)
				defer cancel()
				return c.requests[kvWrite](ctx, int(servers.next.Add(1)))
			})
		}
		outage, err := longestOutageDuring(ctx, disruptionAgents, write, func() error {
			time.Sleep(s.restartPause())
			if err := l.clients[leader].requests[leadership](ctx, 0); err != nil {
				return fmt.Errorf("the leader changed before its disruption: %w", err)
			}
			return disrupt(l, leader)
		})
		if err != nil {
			return err
		}
		s.results.add(sys, pathServers, op, map[metric]float64{
			longestOutage: outage.Seconds(), failures: float64(t.failed.total()),
		})
		return nil
	})
}

// disrupt waits until the servers are healthy, and then carries out a disruption.
func (s *study) disrupt(ctx context.Context, servers *cluster, op operation) error {
	l, err := servers.connectClients(pathServers, func(client int) int { return client })
	if err != nil {
		return err
	}
	defer l.close()
	if err := errors.Join(l.retry(ctx, l.clients[0], kvWrite, 0), s.settle(ctx, l, 0)); err != nil {
		return err
	}
	leader, err := l.findLeader(ctx)
	if err != nil {
		return err
	}
	switch op {
	case rollingRestart:
		return s.restartServers(ctx, l, leader)
	case killedLeader:
		servers.kill(leader)
	case frozenLeader:
		if err := servers.freeze(leader); err != nil {
			return err
		}
	}
	return s.outlastLoss(ctx, l, leader)
}

// outlastLoss waits for the successor of a lost leader, and then for the aftermath.
func (s *study) outlastLoss(ctx context.Context, l *load, leader int) error {
	if err := l.awaitSuccessor(ctx, leader); err != nil {
		return err
	}
	time.Sleep(s.aftermath())
	return nil
}

// settle waits until server i has served for restartPause, and reports the cluster healthy.
func (s *study) settle(ctx context.Context, l *load, i int) error {
	if err := l.retry(ctx, l.clients[i], kvConsistent, 0); err != nil {
		return err
	}
	time.Sleep(s.restartPause())
	return l.retry(ctx, l.clients[i], clusterHealth, 0)
}

// restartServers restarts the followers, and then the leader.
func (s *study) restartServers(ctx context.Context, l *load, leader int) error {
	for step := range pathServers {
		i := (leader + 1 + step) % pathServers
		if err := l.cluster.restart(i); err != nil {
			return err
		}
		if err := s.settle(ctx, l, i); err != nil {
			return err
		}
	}
	return nil
}

// awaitSuccessor waits until a server other than the lost one leads.
func (l *load) awaitSuccessor(ctx context.Context, lost int) error {
	survivors := slices.Delete(slices.Clone(l.clients), lost, lost+1)
	leads := func(c client) bool { return c.requests[leadership](ctx, 0) == nil }
	return l.cluster.retry(ctx, survivors[0].server, leadership, func() error {
		if !slices.ContainsFunc(survivors, leads) {
			return errors.New("the lost leader has no successor")
		}
		return nil
	})
}

// whileWriting calls f while a client writes at each agent, and returns the longest outage that one of them saw.
func (t *site) whileWriting(ctx context.Context, f func() error) (time.Duration, error) {
	var clients []*httpClient
	for n := range t.agents {
		clients = append(clients, t.connect(n))
		defer clients[n].transport.CloseIdleConnections()
	}
	write := func(ctx context.Context, writer, number int) error {
		return t.retry(ctx, writer, kvWrite, func() error {
			_, err := clients[writer].do(ctx, http.MethodPut, fmt.Sprintf("/v1/kv/key-writer-%d", writer), value(number))
			return err
		})
	}
	return longestOutageDuring(ctx, t.agents, write, f)
}

// longestOutageDuring calls f while several writers each call write, which must not return before it has succeeded.
func longestOutageDuring(ctx context.Context, writers int, write func(ctx context.Context, writer, number int) error,
	f func() error) (time.Duration, error) {
	group, ctx := errgroup.WithContext(ctx)
	finished := make(chan struct{})
	group.Go(func() error {
		defer close(finished)
		return f()
	})
	outages := make([]time.Duration, writers)
	for n := range writers {
		group.Go(func() (err error) {
			writes := 0
			outages[n], err = longestGap(finished, func() error {
				writes++
				return write(ctx, n, writes)
			})
			return err
		})
	}
	err := group.Wait()
	return slices.Max(outages), err
}

// longestGap calls write, with pauses, until finished is closed. It returns the longest time between two of its returns.
func longestGap(finished <-chan struct{}, write func() error) (longest time.Duration, err error) {
	for last := time.Now(); ; {
		if err := write(); err != nil {
			return 0, err
		}
		longest = max(longest, time.Since(last))
		last = time.Now()
		select {
		case <-finished:
			return longest, nil
		case <-time.After(writePause):
		}
	}
}

// A heldLock is a lock of Consul's Go client.
type heldLock struct {
	lock *consulapi.Lock
	lost <-chan struct{}
}

// holdLock acquires a lock through client agent n.
func (t *site) holdLock(ctx context.Context, n int) (held heldLock, err error) {
	client, err := consulapi.NewClient(&consulapi.Config{Address: t.connect(n).base, Token: clientSecret})
	if err != nil {
		return held, err
	}
	held.lock, err = client.LockOpts(&consulapi.LockOptions{
		Key:            fmt.Sprintf("key-lock-%d", n),
		MonitorRetries: 3, MonitorRetryTime: time.Second, // as in consul lock
	})
	if err != nil {
		return held, err
	}
	err = t.retry(ctx, n, "acquisition of a lock", func() (err error) {
		held.lost, err = held.lock.Lock(ctx.Done())
		return err
	})
	return held, err
}

func (h heldLock) isLost() bool {
	select {
	case <-h.lost:
		return true
	default:
		return false
	}
}

func (h heldLock) release() {
	_ = h.lock.Unlock() // the cluster is about to be deleted
}
