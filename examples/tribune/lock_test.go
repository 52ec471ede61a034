//go:build interop

package tribune

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/harness"
)

// ttl is the least time for which a session lasts. It ends after twice that time, which leaves a margin for clocks that
// drift. A lock-delay of 15 s follows.
const ttl = 10 * time.Second

// lock adapts Consul's client to the workload of a lock.
func lock() harness.Lock[*api.Client] {
	return harness.Lock[*api.Client]{Connect: connect, Acquire: acquire, Lease: ttl, Fenced: true}
}

// acquire locks a key with a session of its own. The fencing token is the ModifyIndex of the locked key.
func acquire(ctx context.Context, c *api.Client, key string) (harness.Grant, error) {
	session, _, err := c.Session().CreateNoChecks(&api.SessionEntry{TTL: ttl.String()}, writing(ctx))
	if err != nil {
		return harness.Grant{}, errors.Join(harness.ErrNotApplied, err)
	}
	locked, response, _, err := c.KV().Txn(api.KVTxnOps{{Verb: api.KVLock, Key: key, Session: session}}, reading(ctx))
	if err != nil {
		return harness.Grant{}, err
	}
	if !locked {
		_, _ = c.Session().Destroy(session, writing(ctx)) // otherwise it expires
		return harness.Grant{}, harness.ErrLocked
	}
	return harness.Grant{
		Token: int64(response.Results[0].ModifyIndex),
		Renew: func(ctx context.Context) (bool, error) {
			entry, _, err := c.Session().Renew(session, writing(ctx))
			return entry != nil, err
		},
		Release: func(ctx context.Context) error {
			if _, _, err := c.KV().Release(&api.KVPair{Key: key, Session: session}, writing(ctx)); err != nil {
				return err
			}
			_, err := c.Session().Destroy(session, writing(ctx))
			return err
		},
	}, nil
}
