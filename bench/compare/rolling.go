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

// rollingRestart is the graceful restart of each server in turn, while applications write and hold locks.
const rollingRestart operation = "rolling restart"

const (
	rollingRounds = 3
	rollingAgents = 9 // each has a writer and a lock holder
	writePause    = 100 * time.Millisecond
)

// restartPause returns how long a restarted server runs before the next one stops.
func (o options) restartPause() time.Duration { return 5 * o.duration }

// describeRollingRestart returns the method, for the report.
func (s *study) describeRollingRestart() string {
	return fmt.Sprintf("In a rolling restart, each of three protected servers with the default raft timing gets SIGTERM, the "+
		"leader last, and starts again once it has exited. The next one stops %v after a consistent read has succeeded there, "+
		"if autopilot reports the cluster healthy. At each of %d client agents, one client writes a key with pauses of %v, and "+
		"another holds a lock with Consul's Go client and the retries of consul lock. An outage is the time between two "+
		"successful writes of one client.", s.restartPause(), rollingAgents, writePause)
}

// measureRollingRestart starts three servers and the client agents, and restarts each server once.
func (s *study) measureRollingRestart(ctx context.Context, sys consul, agents int) error {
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
		outage, err := t.whileWriting(ctx, func() error { return s.restartServers(ctx, servers) })
		t.failed.print(os.Stderr, fmt.Sprintf("%s, %s", sys.name(), rollingRestart))
		if err != nil {
			return err
		}
		lost := 0
		for _, lock := range locks {
			if lock.isLost() {
				lost++
			}
		}
		s.results.add(sys, pathServers, rollingRestart, map[metric]float64{
			longestOutage: outage.Seconds(), failures: float64(t.failed.total()), lostLocks: float64(lost),
		})
		return nil
	})
}

// restartServers restarts the followers, and then the leader.
func (s *study) restartServers(ctx context.Context, servers *cluster) error {
	l, err := servers.connectClients(pathServers, func(client int) int { return client })
	if err != nil {
		return err
	}
	defer l.close()
	settle := func(i int) error {
		if err := l.retry(ctx, l.clients[i], kvConsistent, 0); err != nil {
			return err
		}
		time.Sleep(s.restartPause())
		return l.retry(ctx, l.clients[i], clusterHealth, 0)
	}
	if err := errors.Join(l.retry(ctx, l.clients[0], kvWrite, 0), settle(0)); err != nil {
		return err
	}
	leader, err := l.findLeader(ctx)
	if err != nil {
		return err
	}
	for step := range pathServers {
		i := (leader + 1 + step) % pathServers
		if err := servers.restart(i); err != nil {
			return err
		}
		if err := settle(i); err != nil {
			return err
		}
	}
	return nil
}

// whileWriting calls f while a client writes at each agent, and returns the longest outage that one of them saw.
func (t *site) whileWriting(ctx context.Context, f func() error) (time.Duration, error) {
	group, ctx := errgroup.WithContext(ctx)
	finished := make(chan struct{})
	group.Go(func() error {
		defer close(finished)
		return f()
	})
	outages := make([]time.Duration, t.agents)
	for n := range t.agents {
		group.Go(func() (err error) {
			h := t.connect(n)
			defer h.transport.CloseIdleConnections()
			writes := 0
			outages[n], err = longestGap(finished, func() error {
				writes++
				return t.retry(ctx, n, kvWrite, func() error {
					_, err := h.do(ctx, http.MethodPut, fmt.Sprintf("/v1/kv/key-writer-%d", n), value(writes))
					return err
				})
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
