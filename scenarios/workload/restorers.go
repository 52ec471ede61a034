package workload

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/httpapi"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/trace"
)

var restorersGroup = Group{
	Key: spec.Restorers, Nodes: "restore", Most: 2,
	Does: "restore a snapshot of Consul, then undo their own writes and locks by restoring snapshots",
}

const (
	restoreInterval  = 2 * time.Second
	restoreLockDelay = 3 * time.Second
	restorerLocks    = "lock/"   // the prefix of their keys
	restoreGrace     = "1000h"   // longer than any run
	paddingSize      = 140 << 10 // size of a padding value that makes a restore span several log entries

	// restoreDrain is the time in which a healed cluster finishes or drops the restores that clients have abandoned.
	// It is also long enough for a leader to declare an absent node dead.
	restoreDrain = 90 * time.Second
)

// restorers is the workload of clients that restore snapshots. A restore undoes all other clients' writes,
// so the only other group allowed in the scenario is fuzzers, and the KV clients wait for EndRestores.
type restorers struct {
	*base.Env
	base.NoResults
	nodes        []*sim.Node
	acknowledged map[uint64]int // number of acknowledged restores, by snapshot index
}

func newRestorers(s *base.Env) Workload {
	w := &restorers{Env: s, nodes: s.AddGroup(restorersGroup), acknowledged: map[uint64]int{}}
	if len(w.nodes) > 0 {
		s.RestoresPending++
	}
	return w
}

// Start implements Workload.
func (w *restorers) Start() []*sim.Node {
	w.StartClients(w.nodes, 0, func(ctx context.Context, c *base.Client) {
		for _, server := range c.APIs {
			server.AddHeader(httpapi.RestoreGraceHeader, restoreGrace)
		}
		c.RepeatOnRandomAgent(ctx, restoreInterval, (&restorer{Client: c, acknowledged: w.acknowledged}).iterate)
	})
	return nil
}

// EndRestores stops the restorers in the healed cluster, and lets the KV clients start on the restored
// state. It returns the time that this took.
func (s *Set) EndRestores() time.Duration {
	w := find[*restorers](s)
	if len(w.nodes) == 0 {
		return 0
	}
	started := s.World.Now()
	s.StopClients(w.nodes)
	time.Sleep(restoreDrain)
	w.nodes = nil
	w.RestoresPending--
	time.Sleep(5 * time.Second)
	return s.World.Now() - started
}

type savedSnapshot struct {
	content []byte
	index   uint64
}

type restorer struct {
	*base.Client
	acknowledged map[uint64]int
	saved        []savedSnapshot // the last three

	watchedValue string
	watchedIndex uint64
}

// iterate saves a snapshot, writes a key and takes a lock, and then undoes the write and the lock by a restore. Until
// some restore has been acknowledged, it only restores Consul's snapshot.
func (r *restorer) iterate(ctx context.Context) error {
	if len(r.acknowledged) == 0 {
		return r.restore(ctx, savedSnapshot{base.ConsulSnapshot, base.ConsulSnapshotIndex})
	}
	if err := r.save(ctx); err != nil {
		return err
	}
	if err := cmp.Or(r.put(ctx, r.Name, []byte(r.NewValue())), r.watch(ctx)); err != nil {
		return err
	}
	lock, requested := restorerLocks+r.NewValue(), r.World.Now()
	if held, err := r.acquire(ctx, lock); err != nil || !held {
		return err
	}
	// The checks hold whether or not the restore succeeds.
	if r.restore(ctx, r.saved[r.Rand.IntN(len(r.saved))]) != nil {
		r.Switch()
	}
	for _, pause := range []time.Duration{0, restoreLockDelay} {
		base.Sleep(ctx, pause)
		if held, _ := r.acquire(ctx, lock); held {
			r.checkLockDelay(lock, r.World.Now()-requested)
		}
	}
	return r.watch(ctx)
}

func (r *restorer) put(ctx context.Context, key string, value []byte) error {
	_, err := r.API().KV().Put(&api.KVPair{Key: key, Value: value}, (&api.WriteOptions{}).WithContext(ctx))
	return err
}

func (r *restorer) save(ctx context.Context) error {
	var padding []byte
	if r.Rand.IntN(4) == 0 {
		padding = make([]byte, paddingSize)
		_, _ = rand.Read(padding) // never fails
	}
	if err := r.put(ctx, "ballast", padding); err != nil {
		return err
	}
	content, index, err := saveSnapshot(ctx, r.Client)
	if err == nil {
		r.saved = append(r.saved[max(len(r.saved)-2, 0):], savedSnapshot{content, index})
	}
	return err
}

func (r *restorer) restore(ctx context.Context, s savedSnapshot) error {
	err := r.API().Snapshot().Restore((&api.WriteOptions{}).WithContext(ctx), bytes.NewReader(s.content))
	r.World.Recordf(trace.Op, r.Name, r.Endpoints[r.Current], "restore of index %d: %v", s.index, err)
	if err == nil {
		r.acknowledged[s.index]++
	}
	return err
}

// acquire tries to lock a key with a new session, which never releases it.
func (r *restorer) acquire(ctx context.Context, key string) (bool, error) {
	write := (&api.WriteOptions{}).WithContext(ctx)
	id, _, err := r.API().Session().CreateNoChecks(&api.SessionEntry{LockDelay: restoreLockDelay}, write)
	if err != nil {
		return false, err
	}
	held, _, err := r.API().KV().Acquire(&api.KVPair{Key: key, Session: id}, write)
	return held, err
}

func (r *restorer) checkLockDelay(key string, sinceFirstRequest time.Duration) {
	if sinceFirstRequest < r.Plan.Scenario.Earliest(restoreLockDelay) {
		invariant.LocksAfterRestore.Violate(r.World,
			"%s got a second holder within %v of the first, whose lock-delay is %v",
			key, sinceFirstRequest, restoreLockDelay)
	}
}

// watch sends the next blocking query on the client's key.
func (r *restorer) watch(ctx context.Context) error {
	q := api.QueryOptions{RequireConsistent: true, WaitIndex: r.watchedIndex, WaitTime: time.Second}
	pair, meta, err := r.API().KV().Get(r.Name, q.WithContext(ctx))
	if err == nil {
		r.checkWatched(string(cmp.Or(pair, &api.KVPair{}).Value), meta.LastIndex)
	}
	return err
}

func (r *restorer) checkWatched(value string, index uint64) {
	if value != r.watchedValue && index <= r.watchedIndex {
		invariant.IndexesAfterRestore.Violate(r.World,
			"%s saw %q at index %d and then %q at %d, so its query did not wake",
			r.Name, r.watchedValue, r.watchedIndex, value, index)
	}
	r.watchedValue, r.watchedIndex = value, index
}
