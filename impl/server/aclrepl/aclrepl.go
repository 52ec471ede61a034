// Package aclrepl copies policies, roles and, optionally, global tokens from the primary datacenter
// into the state of a secondary one. It runs on the secondary's leader.
//
// One blocking query covers all three kinds, so each round copies a state that the primary really
// had. A response has the hashes of all objects but the content of only the recently modified ones.
// If an object differs but its content is missing, as after a restore, the next round requests everything.
package aclrepl

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"tribune/impl/api"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/store"
)

const (
	roundsPerSecond = 4 // the changes of a busy primary are batched
	queryTime       = time.Minute
	minBackoff      = time.Second
	maxBackoff      = 8 * time.Second // short, because it delays the replication of revocations
)

// Config holds the settings and dependencies of a Replicator.
type Config struct {
	Primary string
	Tokens  bool          // replicate global tokens too
	Secret  func() string // the current replication token
	State   *store.Store
	Fetch   func(context.Context, api.ACLChangesRequest) (api.ACLChangesResponse, error)
	Commit  func(context.Context, aclstate.Batch) error
	Logger  *slog.Logger
}

// Replicator follows the primary datacenter.
type Replicator struct {
	config Config

	mu        sync.Mutex
	status    api.ACLReplicationStatus
	roundDone chan struct{} // closed when the current round is recorded; nil unless the previous round succeeded
}

// New returns a replicator that is not running yet.
func New(c Config) *Replicator {
	status := api.ACLReplicationStatus{
		Enabled: true, Running: true, SourceDatacenter: c.Primary, ReplicationType: "policies",
	}
	if c.Tokens {
		status.ReplicationType = "tokens"
	}
	return &Replicator{config: c, status: status}
}

// Status returns the current replication status.
func (r *Replicator) Status() api.ACLReplicationStatus {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.status
}

// Healthy reports whether there is a replication token, and the last round has succeeded.
func (r *Replicator) Healthy() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.roundDone != nil && r.config.Secret() != ""
}

// Await waits until the primary's state at an index has been copied, or ctx ends. It returns at once
// before the first successful round and while replication is failing.
func (r *Replicator) Await(ctx context.Context, index uint64) {
	for {
		r.mu.Lock()
		copied, roundDone := r.status.ReplicatedIndex, r.roundDone
		r.mu.Unlock()
		if copied >= index || roundDone == nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-roundDone:
		}
	}
}

// Run replicates until ctx ends.
func (r *Replicator) Run(ctx context.Context) {
	limiter := rate.NewLimiter(roundsPerSecond, roundsPerSecond)
	backoff := minBackoff
	var index uint64
	for limiter.Wait(ctx) == nil && r.awaitSecret(ctx) {
		var err error
		if index, err = r.round(ctx, index); errors.Is(err, errIncomplete) {
			index, err = r.round(ctx, 0)
		}
		if ctx.Err() != nil {
			return
		}
		r.record(index, err)
		if err == nil {
			backoff = minBackoff
			continue
		}
		r.config.Logger.Warn("ACL replication failed; revocations do not reach this datacenter",
			"retry", backoff, "error", err)
		sleep(ctx, backoff)
		backoff = min(2*backoff, maxBackoff)
	}
}

// awaitSecret waits until a replication token is set. It returns false if ctx has ended.
func (r *Replicator) awaitSecret(ctx context.Context) bool {
	if r.config.Secret() == "" {
		r.config.Logger.Warn("ACL replication is waiting for a token: set acl.tokens.replication, " +
			"or run 'tribune acl set-agent-token replication SECRET' on every server")
	}
	for r.config.Secret() == "" && ctx.Err() == nil {
		sleep(ctx, minBackoff)
	}
	return ctx.Err() == nil
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// round copies the primary's state and returns that state's index. since is the minimum index of the blocking query.
func (r *Replicator) round(ctx context.Context, since uint64) (uint64, error) {
	c := r.config
	queryCtx, cancel := context.WithTimeout(ctx, 2*queryTime)
	defer cancel()
	remote, err := c.Fetch(queryCtx, api.ACLChangesRequest{Tokens: c.Tokens, QueryOptions: api.QueryOptions{
		Datacenter: c.Primary, Token: c.Secret(), MinQueryIndex: since, MaxQueryTime: queryTime,
		RequireConsistent: true, // a deposed leader would bring revoked tokens back
	}})
	if err != nil {
		return 0, fmt.Errorf("failed to retrieve remote ACL %s: %w", r.Status().ReplicationType, err)
	}
	changes, err := diff(aclstate.Changes(c.State.Read(), math.MaxUint64, true), remote)
	if err != nil {
		return 0, err
	}
	for _, batch := range split(changes) {
		if err := c.Commit(ctx, batch); err != nil {
			return 0, fmt.Errorf("failed to update local ACLs: %w", err)
		}
	}
	return remote.Index, nil
}

func (r *Replicator) record(index uint64, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.roundDone != nil {
		close(r.roundDone)
		r.roundDone = nil
	}
	now := time.Now().UTC().Truncate(time.Second)
	if err != nil {
		r.status.LastError, r.status.LastErrorMessage = now, err.Error()
		return
	}
	r.roundDone = make(chan struct{})
	r.status.LastSuccess = now
	r.status.ReplicatedIndex, r.status.ReplicatedRoleIndex = index, index
	if r.config.Tokens {
		r.status.ReplicatedTokenIndex = index
	}
}
