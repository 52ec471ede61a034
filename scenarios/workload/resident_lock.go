package workload

import (
	"context"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/workload/base"
)

// maxLockWait bounds the blocking queries of residents. A server may keep one after the resident has stopped, and the
// check for leaks waits only for levels.Limit.
const maxLockWait = 30 * time.Second

// residentSession is the name of the residents' sessions. It tells them from those of contenders, which have none.
const residentSession = "resident"

// A residentLock is the lock of one resident, for which no other competes. The resident treats it as api.Lock does: its
// session depends on the node's health and on a TTL, and a blocking query watches the key.
type residentLock struct {
	*resident
	client *api.Client
	key    string

	session string
	renewAt time.Duration
	locked  bool
	index   uint64 // of the key's last reading; 0 makes the next one return at once
}

// holdLock holds the resident's lock, and takes it again whenever it is lost. It leaves the last session to expire.
func (r *resident) holdLock(ctx context.Context, client *api.Client) {
	l := &residentLock{resident: r, client: client, key: "resident/" + r.node.Name() + "/lock"}
	if !r.active() {
		return
	}
	r.Observer.Meter.StartHolder(r.World.Now(), r.member)
	for r.active() {
		if err := l.step(ctx); err != nil {
			l.index = 0
			base.Sleep(ctx, residentInterval)
		}
	}
	if r.alive() { // otherwise residents.followPower does it, and the machine may have a new holder by now
		r.Observer.Meter.StopHolder(r.World.Now(), r.member)
	}
}

// step sends the request that is due.
func (l *residentLock) step(ctx context.Context) error {
	untilRenewal := l.renewAt - l.World.Now()
	switch {
	case l.session == "":
		return l.create(ctx)
	case untilRenewal < time.Millisecond: // the client rounds the wait of a blocking query to milliseconds
		return l.renew(ctx)
	}
	holder, err := l.watch(ctx, min(untilRenewal, maxLockWait))
	switch {
	case err != nil || !l.alive():
		return err
	case holder == l.session: // also after an acquisition whose response was lost
		l.acquired()
	case l.locked: // the session has probably ended, which a renewal shows
		l.locked = false
		l.renewAt = 0
		l.index = 0
	case holder == "":
		return l.acquire(ctx)
	default: // the session from before a power failure still has the lock
	}
	return nil
}

func (l *residentLock) create(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, l.Cluster.Timeout())
	defer cancel()
	entry := &api.SessionEntry{
		Name:      residentSession,
		TTL:       l.settings.SessionTTL.String(),
		LockDelay: max(l.settings.LockDelay.Duration, time.Millisecond), // 0 would select the agent's default
	}
	call := l.World.Now()
	id, _, err := l.client.Session().Create(entry, (&api.WriteOptions{}).WithContext(ctx))
	if err != nil || !l.alive() {
		return err
	}
	l.session = id
	l.scheduleRenewal(call)
	l.Observer.Meter.OpenSession(call, l.member, id)
	return nil
}

func (l *residentLock) renew(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, l.Cluster.Timeout())
	defer cancel()
	call := l.World.Now()
	renewed, _, err := l.client.Session().Renew(l.session, (&api.WriteOptions{}).WithContext(ctx))
	switch {
	case err != nil || !l.alive():
		return err
	case renewed == nil:
		l.session = ""
		l.locked = false
		l.index = 0
		l.Observer.Meter.LoseSession(l.World.Now(), l.member)
	default:
		l.scheduleRenewal(call)
		l.Observer.Meter.RenewSession(call, l.member)
	}
	return nil
}

func (l *residentLock) scheduleRenewal(last time.Duration) {
	l.renewAt = last + l.settings.SessionTTL.Duration/3
}

// watch waits for a change of the key, for at most the given time. It returns the session that has the lock, or "".
func (l *residentLock) watch(ctx context.Context, wait time.Duration) (holder string, err error) {
	ctx, cancel := context.WithTimeout(ctx, l.QueryTimeout(wait))
	defer cancel()
	options := &api.QueryOptions{WaitIndex: l.index, WaitTime: wait}
	pair, meta, err := l.client.KV().Get(l.key, options.WithContext(ctx))
	if err != nil {
		return "", err
	}
	l.index = meta.LastIndex
	if pair == nil {
		return "", nil
	}
	return pair.Session, nil
}

func (l *residentLock) acquire(ctx context.Context) error {
	request, cancel := context.WithTimeout(ctx, l.Cluster.Timeout())
	defer cancel()
	l.index = 0
	done, _, err := l.client.KV().Acquire(&api.KVPair{Key: l.key, Session: l.session},
		(&api.WriteOptions{}).WithContext(request))
	switch {
	case err != nil:
		l.renewAt = 0 // the error may mean that the session has ended
	case done && l.alive():
		l.acquired()
	default: // no change of the key announces the end of the lock-delay
		base.Sleep(ctx, residentInterval)
	}
	return err
}

func (l *residentLock) acquired() {
	l.locked = true
	l.Observer.Meter.AcquireLock(l.World.Now(), l.member)
}
