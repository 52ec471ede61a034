package main

import (
	"cmp"
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"tribune/harness"
)

// mutex adapts concurrency.Mutex to the workload of a lock.
func mutex(fenced bool) harness.Lock[*clientv3.Client] {
	return harness.Lock[*clientv3.Client]{Connect: connect, Close: (*clientv3.Client).Close, Acquire: acquire, Fenced: fenced}
}

// acquire locks a mutex with a session of its own, which renews its lease in the background.
func acquire(ctx context.Context, c *clientv3.Client, lock string) (harness.Grant, error) {
	const ttl = 2 // seconds
	lease, err := c.Grant(ctx, ttl)
	if err != nil {
		return harness.Grant{}, err
	}
	session, err := concurrency.NewSession(c, concurrency.WithLease(lease.ID))
	if err != nil {
		return harness.Grant{}, err
	}
	m := concurrency.NewMutex(session, lock)
	// When ctx ends, Lock tries to delete its key for as long as the client is open. It needs some time for that, or the keys
	// of clients that have given up would block all others.
	stop := context.AfterFunc(ctx, func() {
		time.Sleep(time.Second)
		_ = c.Close()
	})
	err = m.Lock(ctx)
	if closing := !stop(); closing || err != nil {
		session.Orphan()
		return harness.Grant{}, cmp.Or(err, ctx.Err())
	}
	key, isOwner := m.Key(), m.IsOwner()
	return harness.Grant{
		Token: m.Header().Revision,
		Renew: func(ctx context.Context) (bool, error) {
			// Without an operation, etcd takes the transaction for a serializable read, and a member that is cut off serves it.
			response, err := c.Txn(ctx).If(isOwner).Then(clientv3.OpGet(key)).Commit()
			return err == nil && response.Succeeded, err
		},
		Release: func(ctx context.Context) error {
			session.Orphan()
			_, err := c.Delete(ctx, key) // as Unlock does, which cannot be repeated
			return err
		},
	}, nil
}
