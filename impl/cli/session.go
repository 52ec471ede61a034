package cli

import (
	"context"
	"fmt"
	"sync"
	"time"

	capi "github.com/hashicorp/consul/api"
	"golang.org/x/sync/errgroup"

	"tribune/impl/api"
	"tribune/impl/internal/cutoff"
)

const (
	sessionTTL = 15 * time.Second // as in Consul
	// sessionTimeout limits a request about a session. It exceeds an agent's wait for a leader.
	sessionTimeout = 10 * time.Second
	renewInterval  = sessionTTL / 3
	// renewalOverdue is the age of the last confirmation from which the agent is asked for its own.
	renewalOverdue = renewInterval + time.Second
)

// A keptSession is renewed in the background. RenewPeriodic of Consul's client would wait forever for an agent that
// hangs, and give up during an outage that the session survives.
type keptSession struct {
	id      string
	client  *capi.Client
	stop    context.CancelFunc
	renewer sync.WaitGroup

	mu        sync.Mutex
	confirmed time.Time // see package cutoff; a renewal is a confirmation too
}

// keepSession creates a session with sessionTTL, which the caller must destroy.
func (c *call) keepSession(client *capi.Client, entry *capi.SessionEntry) (*keptSession, error) {
	entry.TTL = sessionTTL.String()
	id, err := c.createSession(client, entry)
	if err != nil {
		return nil, fmt.Errorf("failed to create session: %w", err)
	}
	ctx, stop := context.WithCancel(context.Background())
	s := &keptSession{id: id, client: client, stop: stop}
	s.renewer.Go(func() { s.renew(ctx) })
	return s, nil
}

// renew renews the session until it or ctx ends.
func (s *keptSession) renew(ctx context.Context) {
	pause := renewInterval
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		sent := time.Now()
		attempt, cancel := context.WithTimeout(ctx, sessionTimeout)
		entry, _, err := s.client.Session().Renew(s.id, new(capi.WriteOptions).WithContext(attempt))
		cancel()
		switch {
		case err != nil:
			pause = lockRetryPause
		case entry == nil:
			return // callers notice a lost session from its keys
		default:
			s.confirm(sent)
			pause = renewInterval - time.Since(sent)
		}
	}
}

func (s *keptSession) confirm(at time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at.After(s.confirmed) {
		s.confirmed = at
	}
}

// unconfirmed returns the time since the last confirmation.
func (s *keptSession) unconfirmed() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Since(s.confirmed)
}

// watch is called when the session has acquired a lock. It returns a channel that is closed when lost is, or when there
// has been no confirmation for cutoff.Bound. In the second case end, which the caller must call, returns an error.
//
// The agent applies the same bound to the query that watches the lock, but the agent may hang. Its node then fails
// after 5 s or more, and the lock-delay follows. So a child that takes all of lockGrace is still gone in time.
func (s *keptSession) watch(lost <-chan struct{}) (_ <-chan struct{}, end func() error) {
	s.confirm(time.Now())
	doubted := make(chan struct{})
	ctx, cancel := context.WithCancel(context.Background())
	var watchers errgroup.Group
	watchers.Go(func() error {
		s.followAgent(ctx)
		return nil
	})
	watchers.Go(func() error {
		defer close(doubted)
		for s.unconfirmed() < cutoff.Bound {
			select {
			case <-lost:
				return nil
			case <-ctx.Done():
				return nil
			case <-time.After(cutoff.Bound - s.unconfirmed()):
			}
		}
		return fmt.Errorf("gave up the lock: its session could not be renewed for %v; check the agent and its servers",
			cutoff.Bound)
	})
	return doubted, func() error {
		cancel()
		return watchers.Wait()
	}
}

// followAgent takes over the agent's confirmations while a renewal is overdue, until ctx ends. No renewal succeeds during
// an election, but no session ends then either.
func (s *keptSession) followAgent(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(max(renewalOverdue-s.unconfirmed(), lockRetryPause)):
		}
		if s.unconfirmed() < renewalOverdue {
			continue
		}
		sent := time.Now()
		var response api.Confirmation
		_, err := s.client.Raw().Query("/v1/status/confirmation", &response, new(capi.QueryOptions).WithContext(ctx))
		if err == nil { // an agent of Consul, or of an earlier release, responds with status 404
			s.confirm(sent.Add(-time.Duration(response.Age)))
		}
	}
}

// destroy ends the session.
func (s *keptSession) destroy() {
	s.stop()
	s.renewer.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), sessionTimeout)
	defer cancel()
	_, _ = s.client.Session().Destroy(s.id, new(capi.WriteOptions).WithContext(ctx)) // after an error it expires
}
