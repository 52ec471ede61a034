package cli

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	capi "github.com/hashicorp/consul/api"
	"golang.org/x/sync/errgroup"
)

const (
	sessionTTL = 15 * time.Second // as in Consul
	// sessionTimeout limits a request about a session. It exceeds an agent's wait for a leader.
	sessionTimeout = 10 * time.Second
	// maxUnrenewed is how long a child may run after the last renewal. The servers end a session after twice its TTL,
	// and the child must be gone by then.
	maxUnrenewed = 2*sessionTTL - lockGrace
)

// A keptSession is renewed in the background. RenewPeriodic of Consul's client would wait forever for an agent that
// hangs, and give up during an outage that the session survives.
type keptSession struct {
	id       string
	sessions *capi.Session
	renewed  atomic.Pointer[time.Time] // when the last successful request was sent
	stop     context.CancelFunc
	renewer  sync.WaitGroup
}

// keepSession creates a session with sessionTTL, which the caller must destroy.
func (c *call) keepSession(client *capi.Client, entry *capi.SessionEntry) (*keptSession, error) {
	entry.TTL = sessionTTL.String()
	sent := time.Now()
	id, err := c.createSession(client, entry)
	if err != nil {
		return nil, fmt.Errorf("failed to create session: %w", err)
	}
	ctx, stop := context.WithCancel(context.Background())
	s := &keptSession{id: id, sessions: client.Session(), stop: stop}
	s.renewed.Store(&sent)
	s.renewer.Go(func() { s.renew(ctx) })
	return s, nil
}

// renew renews the session until it or ctx ends.
func (s *keptSession) renew(ctx context.Context) {
	const interval = sessionTTL / 3
	pause := interval
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		sent := time.Now()
		attempt, cancel := context.WithTimeout(ctx, sessionTimeout)
		entry, _, err := s.sessions.Renew(s.id, new(capi.WriteOptions).WithContext(attempt))
		cancel()
		switch {
		case err != nil:
			pause = lockRetryPause
		case entry == nil:
			return // callers notice a lost session from its keys
		default:
			s.renewed.Store(&sent)
			pause = interval - time.Since(sent)
		}
	}
}

// watch returns a channel that is closed when lost is, or when the session has not been renewed for maxUnrenewed. In
// the second case end, which the caller must call, returns an error.
func (s *keptSession) watch(lost <-chan struct{}) (_ <-chan struct{}, end func() error) {
	doubted := make(chan struct{})
	ended := make(chan struct{})
	var watcher errgroup.Group
	watcher.Go(func() error {
		defer close(doubted)
		// A lock that is acquired just after an outage first gets the time for one renewal.
		for left := sessionTimeout; left > 0; left = maxUnrenewed - time.Since(*s.renewed.Load()) {
			select {
			case <-lost:
				return nil
			case <-ended:
				return nil
			case <-time.After(left):
			}
		}
		return fmt.Errorf("gave up the lock: its session could not be renewed for %v; check the agent and its servers",
			maxUnrenewed)
	})
	return doubted, func() error {
		close(ended)
		return watcher.Wait()
	}
}

// destroy ends the session.
func (s *keptSession) destroy() {
	s.stop()
	s.renewer.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), sessionTimeout)
	defer cancel()
	_, _ = s.sessions.Destroy(s.id, new(capi.WriteOptions).WithContext(ctx)) // after an error it expires
}
