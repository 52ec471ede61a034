package consensus

import (
	"sync"
	"time"
)

// A wave waits for the commands before it for at most maxHold, which bounds the added latency where a commit takes long, such as
// between distant servers. It waits longer by the time of a sync, up to maxSyncHold. Otherwise its entries would follow those of
// the last wave before the followers have responded, and could not be sent ahead (ahead.go).
const (
	maxHold     = 4 * time.Millisecond
	maxSyncHold = 50 * time.Millisecond
)

// waves passes concurrent commands to raft in groups. Left alone, raft syncs and replicates whatever has arrived, which
// on a fast disk is one or two commands, and such a round costs far more than a command. So the commands that arrive
// during a commit wait for its end, and then share a round. A lone command does not wait.
type waves struct {
	mu       sync.Mutex
	running  int   // commands between their submission and leave
	next     *wave // nil if no command waits
	lastSync time.Duration
}

type wave struct {
	submits   []func()
	start     chan struct{} // closed when no command is running
	submitted chan struct{}
}

// enter returns once submit has been called. The caller must call leave when its command has ended.
func (w *waves) enter(submit func()) {
	w.mu.Lock()
	switch next := w.next; {
	case next != nil:
		next.submits = append(next.submits, submit)
		w.mu.Unlock()
		<-next.submitted
	case w.running > 0:
		next = &wave{[]func(){submit}, make(chan struct{}), make(chan struct{})}
		w.next = next
		hold := maxHold + min(w.lastSync, maxSyncHold)
		w.mu.Unlock()
		w.release(next, hold)
	default:
		w.running++
		w.mu.Unlock()
		submit()
	}
}

// release waits for the turn of a wave, but no longer than hold, and submits all its commands from one goroutine. If each woke
// up to submit itself, raft would start a round for the first alone.
func (w *waves) release(next *wave, hold time.Duration) {
	select {
	case <-next.start:
	case <-time.After(hold):
	}
	w.mu.Lock()
	w.next = nil
	w.running += len(next.submits)
	w.mu.Unlock()
	for _, submit := range next.submits {
		submit()
	}
	close(next.submitted)
}

func (w *waves) leave() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.running--; w.running == 0 && w.next != nil {
		close(w.next.start)
	}
}

// recordSync records how long the latest write to the log took.
func (w *waves) recordSync(took time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.lastSync = took
}
