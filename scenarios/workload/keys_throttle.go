package workload

import "time"

// An agent at which maxWaiting requests wait, or one for each client if that is more, gets only one read and one write
// each sampleInterval.
const (
	maxWaiting     = 32
	sampleInterval = 100 * time.Millisecond
)

// A throttle samples the requests to an agent that does not respond. Each that waits holds a connection, so a high rate would
// exhaust the agent's limit on those, and the run's memory.
type throttle struct {
	limit   int
	waiting map[string]int                 // by agent
	sent    map[requestClass]time.Duration // when the last request was admitted
	skipped map[requestClass]int           // requests since then
}

// A requestClass is the reads or the writes at one agent.
type requestClass struct {
	agent   string
	isWrite bool
}

func newThrottle(clients int) *throttle {
	return &throttle{
		limit:   max(maxWaiting, clients),
		waiting: map[string]int{},
		sent:    map[requestClass]time.Duration{},
		skipped: map[requestClass]int{},
	}
}

// admit reports whether a request is sent, and for how many skipped ones it then stands. If so, release must follow.
func (t *throttle) admit(agent string, isWrite bool, now time.Duration) (skipped int, ok bool) {
	class := requestClass{agent, isWrite}
	if t.waiting[agent] >= t.limit && now-t.sent[class] < sampleInterval {
		t.skipped[class]++
		return 0, false
	}
	skipped = t.skipped[class]
	t.skipped[class] = 0
	t.sent[class] = now
	t.waiting[agent]++
	return skipped, true
}

// release records that an admitted request has returned.
func (t *throttle) release(agent string) { t.waiting[agent]-- }
