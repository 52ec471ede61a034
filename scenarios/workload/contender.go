package workload

import (
	"context"
	"log/slog"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/host"
	"tribune/linearizability"
	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

var contendersGroup = Group{
	Key: spec.Contenders, Nodes: "h", Most: 4,
	Does: "compete for one lock; its holder writes to a resource that it guards",
}

const (
	maxHold       = 8 * time.Second
	writePause    = 100 * time.Millisecond // mean pause after a holder's write to the resource
	maxWriteDelay = 100 * time.Millisecond // upper bound on a write's latency
)

// contender is a client that competes for the lock.
type contender struct {
	*base.Client
	lock        *lock
	session     string
	creator     string           // the agent that created the session, whose node owns it
	created     time.Duration    // when the session's creation was requested
	confirmedAt time.Time        // local time of the last request that confirmed the session
	validFor    time.Duration    // how long after confirmedAt the contender trusts the session
	machine     *machine.Machine // whose health checks its sessions depend on, or nil if they have a TTL
}

// compete returns the program of a node that competes for the lock repeatedly.
func (l *lock) compete(i, number int, name string) sim.Program {
	return func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		c, err := l.newContender(i, number, name, h.Network())
		if err != nil {
			return err
		}
		for ctx.Err() == nil {
			if err := c.iterate(ctx); err != nil && ctx.Err() == nil {
				l.World.Recordf(trace.Op, name, "", "lock: %v", err)
				c.Switch()
			}
			c.Pause(ctx, base.RetryDelay)
		}
		return nil
	}
}

// operate returns the program of the operator, which destroys the sessions that DestroySession passes to it.
func (l *lock) operate(number int, name string) sim.Program {
	return func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		c, err := l.NewClient(number, name, h.Network(), l.Cluster.Timeout())
		if err != nil {
			return err
		}
		operator := contender{Client: c, lock: l}
		for {
			select {
			case <-ctx.Done():
				return nil
			case session := <-l.destroy:
				err := operator.expel(ctx, session)
				l.World.Recordf(trace.Op, name, "", "destroy session %s: %v", session, err)
				c.Switch()
			}
		}
	}
}

// newContender returns the i-th contender. If sessions depend on health checks, the contender belongs to the
// machine of one client agent, and sends all its requests to that agent.
func (l *lock) newContender(i, number int, name string, n host.Network) (*contender, error) {
	c := &contender{lock: l, validFor: lockTTL}
	agents := l.Plan.ServerNames()
	if all := l.Plan.AgentNames(); l.usesHealthChecks() {
		agents = all[i%len(all) : i%len(all)+1]
		c.machine = l.Machines.ByAgent[agents[0]]
		c.validFor = healthValidity
	}
	var err error
	c.Client, err = l.NewClientOf(agents, number, name, n, l.Cluster.Timeout())
	return c, err
}

// iterate creates a session, waits for the lock, holds it for a while, releases it and destroys the session.
func (c *contender) iterate(ctx context.Context) error {
	if c.machine != nil && c.session != "" {
		// The session has no TTL: it would keep the lock for as long as its checks pass.
		if err := c.endSession(ctx); err != nil {
			return err
		}
	}
	requested := time.Now()
	c.creator = c.Endpoints[c.Current]
	c.created = c.World.Now()
	id, err := c.create(ctx)
	if err != nil {
		return err
	}
	c.session = id
	c.Observer.Meter.SessionCreated(c.member())
	c.recordAlive(requested, c.created)
	c.World.Recordf(trace.Op, c.Name, "", "lock: session %s", id)
	token, err := c.acquire(ctx)
	if err != nil || token == 0 {
		return err
	}
	c.hold(ctx, token)
	if c.lock.holder == c.Name {
		c.lock.holder = ""
	}
	options := (&api.WriteOptions{}).WithContext(ctx)
	err = c.lock.record(c.Client, linearizability.LockRelease, id, func(o *linearizability.LockOp) (err error) {
		o.Done, _, err = c.API().KV().Release(&api.KVPair{Key: lockKey, Value: []byte("free"), Session: id},
			options)
		return err
	})
	if err != nil {
		return err
	}
	return c.endSession(ctx)
}

// endSession destroys the contender's session, and forgets it if that succeeded.
func (c *contender) endSession(ctx context.Context) error {
	err := c.destroySession(ctx, c.session)
	if err == nil {
		c.session = ""
	}
	return err
}

// create creates a session with a TTL or with health checks, and returns its ID.
func (c *contender) create(ctx context.Context) (string, error) {
	options := (&api.WriteOptions{}).WithContext(ctx)
	// Consul's client omits a LockDelay of 0, and the agent would then use its default.
	entry := &api.SessionEntry{LockDelay: max(c.Plan.Scenario.Workload.LockDelay.Duration, time.Millisecond)}
	var id string
	var err error
	if c.machine == nil {
		entry.TTL = lockTTL.String()
		id, _, err = c.API().Session().CreateNoChecks(entry, options)
	} else {
		entry.NodeChecks = []string{serfCheck}
		entry.ServiceChecks = []api.ServiceCheck{{ID: jobCheck}}
		id, _, err = c.API().Session().Create(entry, options)
	}
	return id, err
}

func (c *contender) destroySession(ctx context.Context, session string) error {
	return c.lock.record(c.Client, linearizability.LockDestroy, session, func(o *linearizability.LockOp) (err error) {
		o.Done = true
		_, err = c.API().Session().Destroy(session, (&api.WriteOptions{}).WithContext(ctx))
		return err
	})
}

// acquire acquires the lock, retrying while it is unavailable. It returns the fencing token, or 0 on an error or if
// the session may have ended.
func (c *contender) acquire(ctx context.Context) (uint64, error) {
	kv := c.API().KV()
	for c.renew(ctx) {
		started := c.World.Now()
		var op *linearizability.LockOp
		err := c.lock.record(c.Client, linearizability.LockAcquire, c.session, func(o *linearizability.LockOp) (err error) {
			o.Done, _, err = kv.Acquire(&api.KVPair{Key: lockKey, Value: []byte(c.Name), Session: c.session},
				(&api.WriteOptions{}).WithContext(ctx))
			op = o
			return err
		})
		if op.Gone {
			c.checkEnded()
			c.countEnd()
		}
		if err != nil {
			return 0, err
		}
		if !op.Done {
			c.Pause(ctx, base.RetryDelay)
			continue
		}
		holder, token, err := c.read(ctx)
		if err != nil || holder != c.session {
			return 0, err
		}
		c.lock.recordAcquisition(c.Name, token, started)
		return token, nil
	}
	return 0, nil
}

// read returns the session that holds the lock, and its fencing token.
func (c *contender) read(ctx context.Context) (holder string, token uint64, err error) {
	err = c.lock.record(c.Client, linearizability.LockRead, "", func(o *linearizability.LockOp) error {
		pair, _, err := c.API().KV().Get(lockKey, (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx))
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

// renew renews the session once a third of validFor has passed; a session that depends on health checks is read
// instead. It reports whether the contender still trusts the session: it was not found to have ended, and was
// confirmed less than validFor ago by the contender's clock. It reports false once ctx has ended.
func (c *contender) renew(ctx context.Context) bool {
	if time.Since(c.confirmedAt) > c.validFor/3 {
		requested := time.Now()
		virtualTime := c.World.Now()
		alive := false
		err := c.lock.record(c.Client, linearizability.LockRenew, c.session, func(o *linearizability.LockOp) error {
			var s *api.SessionEntry
			var err error
			if c.machine == nil {
				s, _, err = c.API().Session().Renew(c.session, (&api.WriteOptions{}).WithContext(ctx))
			} else {
				s, _, err = c.API().Session().Info(c.session,
					(&api.QueryOptions{RequireConsistent: true}).WithContext(ctx))
			}
			o.Done = s != nil
			alive = o.Done
			return err
		})
		switch {
		case err != nil:
			c.Switch()
		case !alive:
			c.checkEnded()
			c.countEnd()
			return false
		default:
			c.recordAlive(requested, virtualTime)
		}
	}
	return ctx.Err() == nil && time.Since(c.confirmedAt) < c.validFor
}

// recordAlive records that a request found the session alive and restarted its TTL, if any. requested is the time of
// the request by the contender's clock, and virtualTime is the same moment in virtual time.
func (c *contender) recordAlive(requested time.Time, virtualTime time.Duration) {
	c.confirmedAt = requested
	if c.machine == nil {
		c.lock.ttlStart[c.session] = virtualTime
	}
}

// checkEnded reports a session that ended too early: before its TTL was over by the fastest clock, or
// while its health checks passed. A session may end early if it is destroyed, or if its node leaves the cluster.
func (c *contender) checkEnded() {
	// Gossip may bring a leave to the leader after the node has returned, and has created the session.
	gossipTime := c.Plan.Scenario.Recovery.Members.Duration
	if c.Cluster.Affected(nemesis.EndsMembership, c.created-gossipTime, c.creator) {
		return
	}
	if c.machine != nil {
		c.checkEndedWhileHealthy()
		return
	}
	age := time.Since(c.confirmedAt)
	if age < c.Plan.Scenario.Earliest(lockTTL) && !c.lock.destroyed[c.session] {
		invariant.SessionTTL.Violate(c.World,
			"the session of %s has a TTL of %v, was created or renewed %v ago, but has ended: %s",
			c.Name, lockTTL, age, c.session)
	}
}

// checkEndedWhileHealthy reports a session that ended although its agent and the service machine.Job were healthy
// from the detection time before the session was last seen until now, and nobody destroyed it. It applies only with
// checks.bounds.
func (c *contender) checkEndedWhileHealthy() {
	m := c.machine
	age := time.Since(c.confirmedAt)
	bounds := c.Plan.Scenario.Checks.Bounds != ""
	if bounds && m.Healthy(c.World.Now(), age+c.Machines.Detection()) && !c.lock.destroyed[c.session] {
		invariant.SessionHealth.Violate(c.World, "the session of %s, last seen %v ago, has ended, although %s and its "+
			"service job are healthy: %s", c.Name, age, m.Agent, c.session)
	}
}

// member returns the meter's index of the node that owns the session.
func (c *contender) member() int {
	i, _ := c.Observer.Meter.Index(c.creator)
	return i
}

// countEnd passes the end of the session to the meter. The end was due if an operator destroyed the session, its service
// failed, or the contender did not ask in time, as after a pause.
func (c *contender) countEnd() {
	now := c.World.Now()
	age := time.Since(c.confirmedAt)
	askedInTime := age < c.validFor
	serviceFailed := c.machine != nil && !c.machine.Healthy(now, age+c.Machines.Detection())
	if askedInTime && !serviceFailed && !c.lock.destroyed[c.session] {
		c.Observer.Meter.SessionEnded(now, c.member(), now-age)
	} else {
		c.Observer.Meter.SessionForfeited(now, c.member())
	}
}

// hold writes to the resource for a random time, while the contender believes that it holds the lock. A write in
// flight cannot be canceled.
func (c *contender) hold(ctx context.Context, token uint64) {
	until := time.Now().Add(time.Duration(c.Rand.Int64N(int64(maxHold))))
	for time.Now().Before(until) && c.renew(ctx) {
		c.Pause(ctx, maxWriteDelay/2)
		c.lock.recordWrite(c.Name, c.session, token)
		c.Pause(ctx, writePause)
	}
}
