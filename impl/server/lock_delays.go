package server

import (
	"context"
	"sync"
	"time"

	"tribune/impl/request/cutoff"
)

// A majority without a leader confirms the holders of locks, also one whose session has ended unnoticed just before
// (package cutoff). So a lock-delay must outlast that confirmation: it begins again after each outage.
//
// For example, a firewall keeps a holder from the leader, and its session ends at 0 s. The leader is silent from 5 s to
// 10 s. The holder may then work until 25 s, so the lock-delay ends at 25 s, and not at 15 s.

const (
	// minOutage is the time without news of a leader and its majority that counts as an outage. A handover and an early
	// election are shorter.
	minOutage = 2500 * time.Millisecond
	// outageCheckInterval is how often a server looks for such news while a lock-delay runs.
	outageCheckInterval = 100 * time.Millisecond
)

// lockDelays holds the keys under a lock-delay: their holders lost the lock when a session ended or a
// snapshot was restored, and may not know yet. Each server keeps them, since each may be the next leader.
type lockDelays struct {
	added chan struct{} // wakes run

	mu       sync.Mutex
	running  map[string]lockDelay
	fresh    time.Time // the last argument of observe
	lastNews time.Time // when that last changed; zero if it is unknown
}

type lockDelay struct {
	end    time.Time
	length time.Duration
}

func newLockDelays() *lockDelays {
	return &lockDelays{added: make(chan struct{}, 1), running: map[string]lockDelay{}}
}

// add starts a delay for a key; zero ends the running one.
func (d *lockDelays) add(key string, length time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if length <= 0 {
		delete(d.running, key)
		return
	}
	d.extend(key, length)
	select {
	case d.added <- struct{}{}:
	default:
	}
}

// extend makes the delay of a key last for at least length from now. A shorter delay does not cut the running one short:
// after a restore, the key has the snapshot's holder, whose session may end while the holder from before the restore
// still works. The caller holds d.mu.
func (d *lockDelays) extend(key string, length time.Duration) {
	delay := d.running[key]
	delay.length = max(delay.length, length)
	if end := time.Now().Add(length); end.After(delay.end) {
		delay.end = end
	}
	d.running[key] = delay
}

// active reports whether a key is still under a lock-delay.
func (d *lockDelays) active(key string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	delay, found := d.running[key]
	// After a pause of this process, a request may come before observe has seen the outage.
	return found && (delay.end.After(time.Now()) || d.inOutage())
}

// inOutage reports whether the last news is too old. The caller holds d.mu.
func (d *lockDelays) inOutage() bool { return time.Since(d.lastNews) > minOutage }

// run restarts and removes the delays until ctx ends. fresh is consensus.Node.Fresh, which advances whenever this server
// learns that a leader has reached its majority.
func (d *lockDelays) run(ctx context.Context, fresh func() time.Time) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-d.added:
		}
		for d.observe(fresh()) {
			select {
			case <-ctx.Done():
				return
			case <-time.After(outageCheckInterval):
			}
		}
	}
}

// observe restarts the delays during an outage, and otherwise removes those that have ended. It reports whether any is left.
func (d *lockDelays) observe(fresh time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	if d.lastNews.IsZero() { // the news cannot have come before the moment that it is about
		d.lastNews = fresh
		d.fresh = fresh
	}
	inOutage := d.inOutage()
	for key, delay := range d.running {
		switch {
		case inOutage:
			d.extend(key, min(delay.length, cutoff.Bound))
		case !delay.end.After(now):
			delete(d.running, key)
		}
	}
	if fresh.After(d.fresh) {
		d.lastNews = now
		d.fresh = fresh
	}
	if len(d.running) == 0 {
		d.lastNews = time.Time{} // run stops observing
		return false
	}
	return true
}
