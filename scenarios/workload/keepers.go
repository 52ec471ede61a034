package workload

import (
	"context"
	"fmt"
	"time"

	"tribune/scenarios/workload/internal/base"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/internal/invariant"
	"tribune/sim"
	"tribune/sim/trace"
)

var keepersGroup = Group{
	Key: "keepers", Nodes: "k", Most: 2,
	Does: "each hold a key that is deleted with its session",
}

const (
	keeperTTL   = 10 * time.Second
	maxKeyReads = 8 // upper bound on the reads of one key
)

// keepers is the workload of clients with ephemeral keys, which are deleted with their session.
type keepers struct {
	*base.Env
	base.NoResults
	nodes []*sim.Node
}

func newKeepers(s *base.Env) Workload {
	return &keepers{Env: s, nodes: s.AddGroup(keepersGroup)}
}

// Start implements Workload.
func (k *keepers) Start() []*sim.Node {
	return k.StartClients(k.nodes, 0, func(ctx context.Context, c *base.Client) {
		keys := 0
		c.Repeat(ctx, base.RetryDelay, func(ctx context.Context) {
			keys++
			(&keeper{Client: c, key: fmt.Sprintf("kept/%s/%d", c.Name, keys)}).keep(ctx)
		})
	})
}

// keeper owns one key, and writes it with a single session.
type keeper struct {
	*base.Client
	key     string
	session string
}

// keep runs one iteration, and switches to a random agent after an error.
func (k *keeper) keep(ctx context.Context) {
	if err := k.iterate(ctx); err != nil {
		k.World.Recordf(trace.Op, k.Name, k.Endpoints[k.Current], "%s: %v", k.key, err)
		k.Switch()
	}
}

// iterate creates a session and its key, reads both for a while, and destroys the session.
func (k *keeper) iterate(ctx context.Context) error {
	write := (&api.WriteOptions{}).WithContext(ctx)
	entry := &api.SessionEntry{TTL: keeperTTL.String(), Behavior: api.SessionBehaviorDelete}
	var err error
	if k.session, _, err = k.API().Session().CreateNoChecks(entry, write); err != nil {
		return err
	}
	acquired, _, err := k.API().KV().Acquire(&api.KVPair{Key: k.key, Value: []byte(k.Name),
		Session: k.session}, write)
	if err != nil || !acquired {
		return err
	}
	for range k.Rand.IntN(maxKeyReads) {
		if err := k.verify(ctx); err != nil {
			return err
		}
		k.Pause(ctx, base.RetryDelay)
		if _, _, err := k.API().Session().Renew(k.session, write); err != nil {
			return err
		}
	}
	if _, err := k.API().Session().Destroy(k.session, write); err != nil {
		return err
	}
	return k.verify(ctx)
}

// verify compares the key with its session. It reads the session before and after the key: an ended session never comes
// back, so a key must not exist if the first read finds no session, nor be missing if the second read finds one.
func (k *keeper) verify(ctx context.Context) error {
	before, err := k.sessionExists(ctx)
	if err != nil {
		return err
	}
	pair, _, err := k.API().KV().Get(k.key, (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx))
	if err != nil {
		return err
	}
	after, err := k.sessionExists(ctx)
	if err == nil {
		k.compare(before, pair != nil, after)
	}
	return err
}

// sessionExists reports whether the session exists.
func (k *keeper) sessionExists(ctx context.Context) (bool, error) {
	s, _, err := k.API().Session().Info(k.session, (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx))
	return s != nil, err
}

// compare checks that the key exists exactly as long as its session, which was read before and after the key.
func (k *keeper) compare(sessionBefore, keyExists, sessionAfter bool) {
	switch {
	case keyExists && !sessionBefore:
		invariant.KeysOfSessions.Violate(k.World,
			"%s has the key %s, but its session %s had ended", k.Name, k.key, k.session)
	case !keyExists && sessionAfter:
		invariant.KeysOfSessions.Violate(k.World,
			"%s lacks the key %s, but its session %s exists", k.Name, k.key, k.session)
	}
}
