package cli

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/api"
	"tribune/impl/request/cutoff"
)

const (
	sessionTTL = 15 * time.Second // as in Consul
	// sessionTimeout limits a request about a session. It exceeds an agent's wait for a leader.
	sessionTimeout = 10 * time.Second
	renewInterval  = sessionTTL / 3
)

// A keptSession is renewed in the background. RenewPeriodic of Consul's client would wait forever for an agent that
// hangs, and give up during an outage that the session survives.
type keptSession struct {
	id        string
	client    *capi.Client
	stop      context.CancelFunc
	renewer   sync.WaitGroup
	contact   *cutoff.Tracker // a renewal is a confirmation too
	alive     context.Context // ends when a renewal finds that the session has ended
	markEnded context.CancelFunc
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
	s := &keptSession{id: id, client: client, stop: stop}
	s.contact = cutoff.NewTracker(s.askAgent)
	s.contact.Confirm(sent)
	s.alive, s.markEnded = context.WithCancel(context.Background())
	s.renewer.Go(func() { s.keepRenewing(ctx) })
	return s, nil
}

// keepRenewing renews the session until it or ctx ends. A renewal does not wait for the previous one, whose connection
// may be dead.
func (s *keptSession) keepRenewing(ctx context.Context) {
	next := time.NewTimer(renewInterval)
	defer next.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.alive.Done():
			return
		case <-next.C:
		}
		next.Reset(renewInterval)
		s.renewer.Go(func() {
			if s.renew(ctx) != nil {
				next.Reset(lockRetryPause)
			}
		})
	}
}

// renew renews the session once.
func (s *keptSession) renew(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	sent := time.Now()
	entry, _, err := s.client.Session().Renew(s.id, new(capi.WriteOptions).WithContext(ctx))
	if err != nil {
		return fmt.Errorf("failed to renew session: %w", err)
	}
	if entry == nil {
		s.markEnded()
		return errors.New("the session has ended")
	}
	s.contact.Confirm(sent)
	return nil
}

// renewIfOverdue is called when the session has acquired a lock. The response to that request proves nothing about the
// present: an agent that was paused may deliver it after the lock has passed on.
func (s *keptSession) renewIfOverdue(ctx context.Context) error {
	lastRenewal := s.contact.Deadline().Add(-cutoff.Bound)
	if time.Since(lastRenewal) <= renewInterval+lockRetryPause {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, cutoff.Bound)
	defer cancel()
	for {
		err := s.renew(ctx)
		if err == nil || s.alive.Err() != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(lockRetryPause):
		}
	}
}

// watch is called when the session has acquired a lock. It returns a channel that is closed when lost is, when a
// renewal finds that the session has ended, or when there has been no confirmation for cutoff.Bound. In the last case end,
// which the caller must call, returns an error.
//
// The agent applies the same bound to the query that watches the lock, but the agent may hang. Its node then fails
// after 5 s or more, and the lock-delay follows. So unless the session ends otherwise, a child that takes all of LockGrace
// is still gone in time.
func (s *keptSession) watch(lost <-chan struct{}) (_ <-chan struct{}, end func() error) {
	ctx, guard := s.contact.Guard(s.alive)
	var watchers sync.WaitGroup
	watchers.Go(func() { s.contact.Run(ctx) })
	watchers.Go(func() {
		select {
		case <-lost:
			guard.Release()
		case <-ctx.Done():
		}
	})
	return ctx.Done(), func() error {
		guard.Release()
		watchers.Wait()
		if cutoff.Err(ctx) == nil {
			return nil
		}
		return fmt.Errorf("gave up the lock: its session could not be renewed for %v; check the agent and its servers",
			cutoff.Bound)
	}
}

// askAgent implements cutoff.AskFunc, with the agent's confirmation for the session's datacenter. No renewal succeeds
// during an election, but no session ends then either.
func (s *keptSession) askAgent(ctx context.Context, attempt int) time.Time {
	if attempt == 0 {
		return time.Time{} // a renewal is due at the same time, and normally suffices
	}
	sent := time.Now()
	var response api.Confirmation
	_, err := s.client.Raw().Query("/v1/status/confirmation", &response, new(capi.QueryOptions).WithContext(ctx))
	if err != nil { // an agent of Consul, or of a release before 0.5.0, responds with status 404
		return time.Time{}
	}
	return sent.Add(-time.Duration(response.Age))
}

// destroy ends the session.
func (s *keptSession) destroy() {
	s.stop()
	s.renewer.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), sessionTimeout)
	defer cancel()
	_, _ = s.client.Session().Destroy(s.id, new(capi.WriteOptions).WithContext(ctx)) // after an error it expires
}
