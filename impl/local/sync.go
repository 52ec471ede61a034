package local

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/wakeup"
)

// Intervals and timeouts of anti-entropy (Consul documentation: Anti-Entropy).
const (
	// syncInterval is the time between full syncs in a cluster of up to
	// scaleThreshold agents. Each doubling of the cluster adds an interval.
	syncInterval   = time.Minute
	scaleThreshold = 128
	// The delay after a failure starts at minRetryDelay and doubles up to maxRetryDelay.
	minRetryDelay = time.Second
	maxRetryDelay = 15 * time.Second
	// syncTimeout bounds one sync, including its reads of the catalog and all its pushes.
	syncTimeout = 30 * time.Second
)

// syncer keeps the catalog in sync with a table.
type syncer struct {
	*table
	config      Config
	log         *slog.Logger
	pushNow     chan struct{} // push pending changes now
	fullSyncNow chan struct{} // run a full sync now
	// flushes receives channels that run closes after the next sync, whether or not it succeeds.
	flushes  chan chan struct{}
	done     chan struct{} // closed when run has ended
	progress progress
	inherit  func(results map[key]api.HealthCheck) // State.inherit

	nodeLogged bool // the node has been logged as synced
	tookOver   bool // see Config.Takeover
	// awaitsNode is set if the last sync had a service denied for want of node:write. Usually the catalog lacks the node, which
	// an agent without a token cannot add, and the leader adds it within seconds.
	awaitsNode bool
}

// scaledInterval returns the time between full syncs for a cluster of the given size.
func scaledInterval(members int) time.Duration {
	if members <= scaleThreshold {
		return syncInterval
	}
	return syncInterval * time.Duration(math.Ceil(math.Log2(float64(members))-math.Log2(scaleThreshold))+1)
}

// retrySpread returns the time over which the agents of a cluster spread their syncs after a partition.
func retrySpread(members int) time.Duration {
	return scaledInterval(members) / syncInterval * minRetryDelay
}

// withJitter adds a random jitter of up to d/16, so that agents that started together spread out.
func withJitter(d time.Duration) time.Duration { return d + rand.N(d/16+1) }

// run performs a full sync at startup, at intervals, on request and after a failure. In between, it pushes
// changes as they happen.
func (s *syncer) run(ctx context.Context) {
	defer close(s.done)
	fullSyncTimer := time.NewTimer(0)
	defer fullSyncTimer.Stop()
	outputTimer := time.NewTimer(time.Hour)
	defer outputTimer.Stop()
	retryDelay := minRetryDelay
	nodeDelay := minRetryDelay // like retryDelay, for awaitsNode
	var nextFullSync time.Time // when fullSyncTimer fires, unless the last sync has failed
	partialSync := false       // if false, the next sync is a full sync
	for {
		var waiting []chan struct{}
		select {
		case <-ctx.Done():
			return
		case <-s.fullSyncNow:
			partialSync = false
		case <-fullSyncTimer.C:
			partialSync = false
		case <-s.config.Reunited:
			if !partialSync { // the last sync has failed
				retryDelay = minRetryDelay
				fullSyncTimer.Reset(rand.N(retrySpread(s.config.Members())))
			}
			continue
		case <-outputTimer.C:
		case <-s.pushNow:
		case pushed := <-s.flushes:
			waiting = append(s.pendingFlushes(), pushed)
		}
		err := s.sync(ctx, !partialSync)
		if ctx.Err() != nil {
			return
		}
		for _, pushed := range waiting {
			close(pushed)
		}
		switch {
		case err != nil:
			s.log.Warn("anti-entropy sync failed, retrying", "error", err)
			fullSyncTimer.Reset(withJitter(retryDelay))
			retryDelay = min(2*retryDelay, maxRetryDelay)
			partialSync = false
		case !partialSync:
			nextFullSync = time.Now().Add(withJitter(scaledInterval(s.config.Members())))
			fullSyncTimer.Reset(time.Until(nextFullSync))
			partialSync, retryDelay = true, minRetryDelay
			if !s.awaitsNode {
				nodeDelay = minRetryDelay
			}
		}
		// A denial may last, so it is no failure, after which each change would cause a full sync. It only brings the next one
		// forward, until the delay has grown to the usual interval.
		if err == nil && s.awaitsNode && nodeDelay < time.Until(nextFullSync) {
			nextFullSync = time.Now().Add(nodeDelay)
			fullSyncTimer.Reset(withJitter(nodeDelay))
			nodeDelay *= 2
		}
		outputTimer.Reset(s.queueDueOutputs())
	}
}

// sync pushes the pending changes. If full is set, it first compares the table with the catalog.
func (s *syncer) sync(ctx context.Context, full bool) error {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	s.awaitsNode = false
	if full {
		switch err := s.compare(ctx); {
		case fault.Of(err) == fault.Denied: // push anyway: services and checks may have their own valid tokens
			if err := s.takeOver(nil); err != nil {
				return err
			}
			return errors.Join(fmt.Errorf("the agent token: %w", err), s.pushAll(ctx))
		case err != nil:
			return err
		}
		s.progress.record()
	}
	return s.pushAll(ctx)
}

// queueDueOutputs schedules a push of the delayed outputs (Config.OutputDelay) that are due. It returns the
// time until nextDue, or an hour if nextDue is zero.
func (s *syncer) queueDueOutputs() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if !s.nextDue.IsZero() && !s.nextDue.After(now) {
		s.nextDue = time.Time{}
		for _, c := range s.checks {
			switch {
			case c.due.IsZero():
			case c.due.After(now):
				s.setDue(c, c.due)
			default:
				s.invalidate(c)
				wakeup.Send(s.pushNow)
			}
		}
	}
	if s.nextDue.IsZero() {
		return time.Hour
	}
	return s.nextDue.Sub(now)
}
