package main

import (
	"context"
	"errors"
	"log"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"
)

const (
	lockKey     = "values/leader"
	valuePrefix = "values/data/"
)

// service is one instance.
type service struct {
	consul *api.Client
	term   atomic.Pointer[term] // nil unless this instance believes that it leads
}

// term is the time for which an instance holds the lock.
type term struct {
	session string
	end     context.CancelFunc
	values  sync.Map   // by key in Consul
	writing sync.Mutex // keeps writes in the same order in Consul and in values
}

// campaign waits for the lock, and leads until it is lost. It returns the reason.
func (s *service) campaign() error {
	sessions := s.consul.Session()
	session, _, err := sessions.Create(&api.SessionEntry{TTL: api.DefaultLockSessionTTL}, nil)
	if err != nil {
		return err
	}
	done := make(chan struct{})
	defer close(done) // destroys the session, which releases the lock
	// If the renewals fail, the session ends, and the lock with it.
	go func() { _ = sessions.RenewPeriodic(api.DefaultLockSessionTTL, session, nil, done) }()

	lock, err := s.consul.LockOpts(&api.LockOptions{Key: lockKey, Session: session})
	if err != nil {
		return err
	}
	lost, err := lock.Lock(nil)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	t := &term{session: session, end: cancel}
	pairs, _, err := s.consul.KV().List(valuePrefix, &api.QueryOptions{RequireConsistent: true})
	if err != nil {
		return err
	}
	for _, p := range pairs {
		t.values.Store(p.Key, p.Value)
	}
	log.Print("became the leader")
	s.term.Store(t)
	if *resign {
		go s.keepConfirming(ctx, t) // ends with the term
	}
	select {
	case <-lost:
	case <-ctx.Done():
	}
	s.term.Store(nil)
	return errors.New("lost the lock")
}

// keepConfirming ends a term once Consul does not confirm its lock in time. That is before the lock-delay of 15 s lets
// another instance lead.
func (s *service) keepConfirming(ctx context.Context, t *term) {
	const (
		interval = 2 * time.Second
		timeout  = 5 * time.Second
	)
	defer t.end()
	for ; ; time.Sleep(interval) {
		requestCtx, cancel := context.WithTimeout(ctx, timeout)
		_, err := s.asLeader(requestCtx, t, &api.KVTxnOp{Verb: api.KVGet, Key: lockKey})
		cancel()
		if err != nil {
			return
		}
	}
}
