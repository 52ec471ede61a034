package check

import (
	"context"
	"fmt"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// ttl is a check that turns critical unless clients renew its status in time.
type ttl struct {
	config Config
	id     string
	ttl    time.Duration
	limit  int // bytes of output to keep
	timer  *time.Timer

	mu         sync.Mutex
	expiry     time.Time // when the status expires
	lastOutput string
	stopped    bool
}

func (c Config) newTTL(d api.CheckDefinition) *ttl {
	return &ttl{
		config: c, id: d.CheckID, ttl: d.TTL, limit: c.outputMaxSize(d),
		expiry: time.Now().Add(d.TTL), timer: time.NewTimer(d.TTL),
	}
}

func (t *ttl) run(ctx context.Context) {
	defer t.timer.Stop()
	for {
		select {
		case <-t.timer.C:
			t.expire()
		case <-ctx.Done():
			t.mu.Lock()
			t.stopped = true
			t.mu.Unlock()
			return
		}
	}
}

func (t *ttl) expire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if left := time.Until(t.expiry); left > 0 {
		t.timer.Reset(left) // the expiry was set after the timer had started, as by a renewal
		return
	}
	t.config.Logger.Warn("Check missed TTL, is now critical")
	output := "TTL expired"
	if t.lastOutput != "" {
		output = fmt.Sprintf("TTL expired (last output before timeout follows): %s", t.lastOutput)
	}
	t.config.report(t.id, result{api.HealthCritical, output})
}

func (t *ttl) renew() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.restart()
}

// restart begins a new TTL. The caller holds mu.
func (t *ttl) restart() {
	t.expiry = time.Now().Add(t.ttl)
	t.timer.Reset(t.ttl)
}

func (t *ttl) touch(status, output string) (kept string, err error) {
	switch status {
	case api.HealthPassing, api.HealthWarning, api.HealthCritical:
	default:
		return "", fault.New(fault.Invalid, "Invalid check status: '%s'", status)
	}
	output = truncate(output, t.limit)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped {
		return "", fault.New(fault.NotFound, "the check has been stopped")
	}
	t.config.report(t.id, result{status, output})
	t.lastOutput = output
	t.restart()
	return output, nil
}
