package server

import (
	"context"
	"sync"
	"time"

	"tribune/impl/consensus"
	"tribune/impl/rpc"
)

// With the default timing, an election after a crash takes longer than holdTimeout, and a client gives up its lock at
// the first error of its blocking query. While a majority has no leader, nobody can end the client's session, so such a
// majority confirms a server as a leader does; see package cutoff.

const (
	// pollTimeout is how long a server waits for the others in majorityElects.
	pollTimeout = 500 * time.Millisecond
	// minElectionSilence is the shortest silence of a leader that counts as an election. Each silence that confirms a holder
	// must also restart the lock-delays, whatever the servers' multipliers are; see lock_delays.go.
	minElectionSilence = minOutage + pollTimeout
	// maxElectionTimeouts bounds the wait for an election.
	maxElectionTimeouts = 6
)

// electing reports whether this server takes part in raft, and lost its leader not too long ago.
func (s *Server) electing() bool {
	node := s.Raft()
	silence := min(node.Contact(), time.Since(node.Opened()))
	timeout := node.ElectionTimeout()
	recentlyLost := silence > max(timeout/2, minElectionSilence) && silence < maxElectionTimeouts*timeout
	return recentlyLost && !node.IsLeader() && !node.Closed()
}

// majorityElects reports whether enough other voters are electing to form a majority with this server.
func (s *Server) majorityElects() bool {
	others, needed, err := s.otherVoters()
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(s.ctx, pollTimeout)
	defer cancel()
	electing := pollVoters(ctx, others, needed, func(ctx context.Context, m consensus.Server) bool {
		resp, err := rpc.Call[termResponse](ctx, s.client, m.Address, methodTerm, empty{})
		return err == nil && resp.ID == m.ID && resp.Electing
	})
	return len(electing) == needed
}

// pollVoters calls ask for all voters concurrently. It returns the first n for which the result is true, or as many as
// there are when ctx ends.
func pollVoters(ctx context.Context, voters []consensus.Server, n int,
	ask func(context.Context, consensus.Server) bool) (found []consensus.Server) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, m := range voters {
		wg.Go(func() {
			if !ask(ctx, m) {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			found = append(found, m)
			if len(found) == n {
				cancel()
			}
		})
	}
	wg.Wait()
	return found[:min(n, len(found))]
}
