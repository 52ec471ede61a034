package workload

import (
	"context"
	"log/slog"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/host"
	"tribune/linearizability"
	"tribune/scenarios/faults"
	"tribune/scenarios/machine"
	"tribune/scenarios/spec"
	"tribune/sim"
	"tribune/sim/trace"
)

var contendersGroup = Group{
	Key: spec.Contenders, Nodes: "h", Most: 4,
	Does: "compete for one lock; its holder writes to a resource that it guards",
}

const (
	maxHold       = 8 * time.Second
	writeEvery    = 100 * time.Millisecond // mean pause between a holder's writes to the resource
	maxWriteDelay = 100 * time.Millisecond // upper bound on a write's latency
)

// contender is a client that competes for the lock.
type contender struct {
	*client
	lock     *lock
	session  string
	creator  string           // the agent that created the session, whose node owns it
	created  time.Duration    // when the session's creation was requested
	renewed  time.Time        // local time of the last request that confirmed the session
	validFor time.Duration    // how long after renewed the contender trusts the session
	machine  *machine.Machine // whose health checks its sessions depend on, or nil if they have a TTL
}

// compete is the program of a node that competes for the lock repeatedly.
func (l *lock) compete(i, number int, name string) sim.Program {
	return func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		k, err := l.newContender(i, number, name, h.Network())
		if err != nil {
			return err
		}
		for ctx.Err() == nil {
			if err := k.iterate(ctx); err != nil && ctx.Err() == nil {
				l.World.Recordf(trace.Op, name, "", "lock: %v", err)
				k.at = k.rng.IntN(len(k.servers))
			}
			k.pause(ctx, retryEvery)
		}
		return nil
	}
}

// operate is the program of the operator. It destroys the sessions that DestroySession passes to it.
func (l *lock) operate(number int, name string) sim.Program {
	return func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		c, err := l.newClient(number, name, h.Network(), l.Timeout())
		if err != nil {
			return err
		}
		operator := contender{client: c, lock: l}
		for {
			select {
			case <-ctx.Done():
				return nil
			case session := <-l.destroy:
				err := operator.destroySession(ctx, session)
				l.World.Recordf(trace.Op, name, "", "session %s is destroyed: %v", session, err)
				c.at = c.rng.IntN(len(c.servers))
			}
		}
	}
}

// newContender returns the i-th contender. If sessions depend on health checks, the contender belongs to the
// machine of one client agent, and sends all its requests to that agent.
func (l *lock) newContender(i, number int, name string, n host.Network) (*contender, error) {
	k := &contender{lock: l, validFor: lockTTL}
	agents := l.Plan.ServerNames()
	if all := l.Plan.AgentNames(); l.onHealth() {
		agents = all[i%len(all) : i%len(all)+1]
		k.machine = l.machines.ByAgent[agents[0]]
		k.validFor = healthValidity
	}
	var err error
	k.client, err = l.newClientOf(agents, number, name, n, l.Timeout())
	return k, err
}

// iterate creates a session, waits for the lock, holds it for a while and releases it.
func (k *contender) iterate(ctx context.Context) error {
	if k.machine != nil && k.session != "" {
		// The session has no TTL: it would keep the lock for as long as its checks pass.
		if err := k.end(ctx); err != nil {
			return err
		}
	}
	requested := time.Now()
	k.creator = k.agents[k.at]
	k.created = k.World.Now()
	id, err := k.create(ctx)
	if err != nil {
		return err
	}
	k.session = id
	k.recordAlive(requested, k.created)
	k.World.Recordf(trace.Op, k.name, "", "lock: session %s", id)
	token, err := k.acquire(ctx)
	if err != nil || token == 0 {
		return err
	}
	k.hold(ctx, token)
	if k.lock.holder == k.name {
		k.lock.holder = ""
	}
	options := (&api.WriteOptions{}).WithContext(ctx)
	err = k.lock.record(k.client, linearizability.LockRelease, id, func(o *linearizability.LockOp) (err error) {
		o.Done, _, err = k.servers[k.at].KV().Release(&api.KVPair{Key: lockKey, Value: []byte("free"), Session: id},
			options)
		return err
	})
	if err != nil {
		return err
	}
	return k.end(ctx)
}

// end destroys the contender's session, and forgets it if that succeeded.
func (k *contender) end(ctx context.Context) error {
	err := k.destroySession(ctx, k.session)
	if err == nil {
		k.session = ""
	}
	return err
}

// create creates a session with a TTL or with health checks, and returns its ID.
func (k *contender) create(ctx context.Context) (string, error) {
	options := (&api.WriteOptions{}).WithContext(ctx)
	entry := &api.SessionEntry{LockDelay: k.Plan.Scenario.Workload.LockDelay.Duration}
	var id string
	var err error
	if k.machine == nil {
		entry.TTL = lockTTL.String()
		id, _, err = k.servers[k.at].Session().CreateNoChecks(entry, options)
	} else {
		entry.NodeChecks = []string{serfCheck}
		entry.ServiceChecks = []api.ServiceCheck{{ID: jobCheck}}
		id, _, err = k.servers[k.at].Session().Create(entry, options)
	}
	return id, err
}

func (k *contender) destroySession(ctx context.Context, session string) error {
	return k.lock.record(k.client, linearizability.LockDestroy, session, func(o *linearizability.LockOp) (err error) {
		o.Done = true
		_, err = k.servers[k.at].Session().Destroy(session, (&api.WriteOptions{}).WithContext(ctx))
		return err
	})
}

// acquire retries until it holds the lock, and returns the fencing token, or 0 if the session may have ended.
func (k *contender) acquire(ctx context.Context) (uint64, error) {
	kv := k.servers[k.at].KV()
	for k.renew(ctx) {
		started := k.World.Now()
		var op *linearizability.LockOp
		err := k.lock.record(k.client, linearizability.LockAcquire, k.session, func(o *linearizability.LockOp) (err error) {
			o.Done, _, err = kv.Acquire(&api.KVPair{Key: lockKey, Value: []byte(k.name), Session: k.session},
				(&api.WriteOptions{}).WithContext(ctx))
			op = o
			return err
		})
		if op.Gone {
			k.checkEnded()
		}
		if err != nil {
			return 0, err
		}
		if !op.Done {
			k.pause(ctx, retryEvery)
			continue
		}
		holder, token, err := k.read(ctx)
		if err != nil || holder != k.session {
			return 0, err
		}
		k.lock.recordAcquisition(k.name, token, started)
		return token, nil
	}
	return 0, nil
}

// read returns the session that holds the lock, and its token.
func (k *contender) read(ctx context.Context) (holder string, token uint64, err error) {
	err = k.lock.record(k.client, linearizability.LockRead, "", func(o *linearizability.LockOp) error {
		pair, _, err := k.servers[k.at].KV().Get(lockKey, (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx))
		if err == nil && pair != nil {
			o.Holder = pair.Session
			o.Token = pair.LockIndex
		}
		holder = o.Holder
		token = o.Token
		return err
	})
	return holder, token, err
}

// renew renews the session once a third of validFor has passed, and reports whether the last renewal is less than
// validFor ago by the contender's clock. A session that depends on health checks is read instead of renewed.
func (k *contender) renew(ctx context.Context) bool {
	if time.Since(k.renewed) > k.validFor/3 {
		requested := time.Now()
		at := k.World.Now()
		alive := false
		err := k.lock.record(k.client, linearizability.LockRenew, k.session, func(o *linearizability.LockOp) error {
			var s *api.SessionEntry
			var err error
			if k.machine == nil {
				s, _, err = k.servers[k.at].Session().Renew(k.session, (&api.WriteOptions{}).WithContext(ctx))
			} else {
				s, _, err = k.servers[k.at].Session().Info(k.session,
					(&api.QueryOptions{RequireConsistent: true}).WithContext(ctx))
			}
			o.Done = s != nil
			alive = o.Done
			return err
		})
		switch {
		case err != nil:
			k.at = k.rng.IntN(len(k.servers))
		case !alive:
			k.checkEnded()
			return false
		default:
			k.recordAlive(requested, at)
		}
	}
	return ctx.Err() == nil && time.Since(k.renewed) < k.validFor
}

// recordAlive records that a request found the session alive and restarted its TTL. requested is the time of the
// request by the contender's clock, and at is the same moment in virtual time.
func (k *contender) recordAlive(requested time.Time, at time.Duration) {
	k.renewed = requested
	if k.machine == nil {
		k.lock.started[k.session] = at
	}
}

// checkEnded reports a session that ended too early: before its TTL was over by the fastest clock, or
// while its health checks passed. The sessions of a node that leaves the cluster end with it.
func (k *contender) checkEnded() {
	if k.Injected(faults.Leave, k.created, k.creator) {
		return
	}
	if k.machine != nil {
		k.checkEndedWhileHealthy()
		return
	}
	age := time.Since(k.renewed)
	if age < k.Plan.Scenario.Earliest(lockTTL) && !k.lock.destroyed[k.session] {
		k.World.Violate("session TTL", "the session of %s has a TTL of %v, was renewed %v ago, but has ended: %s",
			k.name, lockTTL, age, k.session)
	}
}

// checkEndedWhileHealthy reports a session that ended although its agent and job were healthy since it was seen
// last. It applies only with checks.bounds.
func (k *contender) checkEndedWhileHealthy() {
	m := k.machine
	age := time.Since(k.renewed)
	bounds := k.Plan.Scenario.Checks.Bounds != ""
	if bounds && m.Healthy(k.World.Now(), age+machine.Detection) && !k.lock.destroyed[k.session] {
		k.World.Violate("session health", "the session of %s, last seen %v ago, has ended, although %s and its "+
			"job are healthy: %s", k.name, age, m.Agent, k.session)
	}
}

// hold writes to the resource for a random time, while the contender believes that it holds the lock. A write in
// flight cannot be canceled.
func (k *contender) hold(ctx context.Context, token uint64) {
	until := time.Now().Add(time.Duration(k.rng.Int64N(int64(maxHold))))
	for time.Now().Before(until) && k.renew(ctx) {
		k.pause(ctx, maxWriteDelay/2)
		k.lock.write(k.name, k.session, token)
		k.pause(ctx, writeEvery)
	}
}
