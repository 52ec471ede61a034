package client

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// rebalanceInterval is the minimum time between two shuffles of the list of servers. Shuffling spreads the
// clients evenly over the servers again after an outage.
const rebalanceInterval = 2 * time.Minute

// maxStall is how long programs may keep giving up on the current server before the agent takes the next one.
const maxStall = time.Second

// servers is the list of usable servers; the first is the current one.
type servers struct {
	mu          sync.Mutex
	list        []string  // addresses of server ports; each client has its own order
	lastShuffle time.Time // includes a random offset (jitter)
	lastServed  time.Time // when the current server last completed a request that needs the leader
	stall       stall
}

// A stall is a period in which programs have given up on requests, and their server has completed none that needs the
// leader. The zero value is no stall.
type stall struct {
	address string
	since   time.Time
}

// set updates the list, and returns the servers that it has removed. The remaining servers keep their order, and new
// ones get random positions.
func (s *servers) set(usable []string) (removed []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, a := range s.list {
		if !slices.Contains(usable, a) {
			removed = append(removed, a)
		}
	}
	s.list = slices.DeleteFunc(s.list, func(a string) bool { return slices.Contains(removed, a) })
	for _, a := range usable {
		if !slices.Contains(s.list, a) {
			s.list = slices.Insert(s.list, rand.IntN(len(s.list)+1), a)
		}
	}
	return removed
}

func (s *servers) has(address string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Contains(s.list, address)
}

// pick returns the current server, "" if there is none.
func (s *servers) pick() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.list) == 0 {
		return ""
	}
	if now := time.Now(); now.Sub(s.lastShuffle) > rebalanceInterval {
		rand.Shuffle(len(s.list), func(i, j int) { s.list[i], s.list[j] = s.list[j], s.list[i] })
		s.lastShuffle = now.Add(rand.N(rebalanceInterval / 2))
	}
	return s.list[0]
}

// at returns the server that is n places after the current one, "" if there is none. The list wraps around.
func (s *servers) at(n int) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.list) == 0 {
		return ""
	}
	return s.list[n%len(s.list)]
}

// markFailed moves a server to the end of the list after a failed request.
func (s *servers) markFailed(address string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.moveToEnd(address)
}

// moveToEnd makes a server the last choice. The caller holds s.mu.
func (s *servers) moveToEnd(address string) {
	if i := slices.Index(s.list, address); i >= 0 {
		s.list = append(slices.Delete(s.list, i, i+1), address)
	}
}

// markAbandoned records that a program has given up on a request that needs the leader, and whose response was due at the
// given time. A server without a leader holds requests for longer than many programs wait, so none of them would fail.
// A stall of maxStall therefore counts as a failure. That sends no request again, so it adds nothing to an overload.
func (s *servers) markAbandoned(address string, due time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isCurrent(address) || time.Now().Before(due) {
		return
	}
	if s.stall.address != address {
		s.stall = stall{address, due}
	}
	if time.Since(s.stall.since) >= maxStall && time.Since(s.lastServed) >= maxStall {
		s.moveToEnd(address)
		s.stall = stall{}
	}
}

// markServing records that a server has completed a request that needs the leader.
func (s *servers) markServing(address string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isCurrent(address) {
		s.lastServed = time.Now()
		s.stall = stall{}
	}
}

// isCurrent reports whether new requests go to a server. The caller holds s.mu.
func (s *servers) isCurrent(address string) bool { return len(s.list) > 0 && s.list[0] == address }

// prefer makes a server the current one, if it is in the list.
func (s *servers) prefer(address string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.Index(s.list, address); i > 0 {
		s.list = slices.Insert(slices.Delete(s.list, i, i+1), 0, address)
	}
}

// all returns a copy of the list.
func (s *servers) all() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.list)
}

func (s *servers) count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.list)
}
