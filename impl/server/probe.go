package server

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"tribune/impl/base/fault"
	"tribune/impl/consensus"
	"tribune/impl/rpc"
	"tribune/impl/server/overdue"
)

// This file connects the rule of package overdue to the server port and to raft.

const (
	// probeSize fills a packet in each direction, so that a probe notices a wrong MTU.
	probeSize = 1500
	// probeRetryInterval is the pause after a failed probe. With a longer one, a few broken connections could fill a short limit.
	probeRetryInterval = overdue.ProbeInterval / 10
)

// A probe is both the request and the response.
type probe struct {
	ID      string
	Charge  overdue.Charge
	Padding []byte
	IsQuick bool // the request tests only the link, so it waits for no commit
}

// probing is a server's state as a follower that probes its leaders.
type probing struct {
	client  *rpc.Client // not Server.client: behind a wrong MTU, a probe would block small requests
	judge   overdue.Judge
	current atomic.Pointer[probedLeader] // nil between two terms
}

// answerProbe responds as late as a write would: that waits for the running commit, and then for its own.
func (s *Server) answerProbe(ctx context.Context, _ *call, p probe) (probe, error) {
	if !p.IsQuick {
		s.Raft().AwaitCommit(ctx)
		s.Raft().AwaitCommit(ctx)
	}
	return probe{ID: s.Raft().ID(), Charge: s.probing.judge.Charge(), Padding: p.Padding}, nil
}

// errOtherServer is the result of a probe whose address has passed to another server.
var errOtherServer = errors.New("another server responds at its address")

// sendProbe returns a server's charge against its leader, or an error unless that server responds.
func (s *Server) sendProbe(ctx context.Context, to consensus.Server) (overdue.Charge, error) {
	resp, err := rpc.Call[probe](ctx, s.probing.client, to.Address, methodProbe, probe{Padding: make([]byte, probeSize)})
	switch {
	case err == nil && resp.ID != to.ID:
		return overdue.Charge{}, errOtherServer
	case err == nil:
		return resp.Charge, nil
	case isProbeRefused(err):
		return overdue.Charge{}, nil
	}
	return overdue.Charge{}, err
}

// isProbeRefused reports whether err is a refusal, which counts as a response. Releases before 0.15.0 know no probes.
func isProbeRefused(err error) bool {
	kind := fault.Of(err)
	return kind == fault.Invalid || kind == fault.Busy
}

// judgeLeaders judges each leader that this server follows, until it closes.
func (s *Server) judgeLeaders() {
	for sleep(s.ctx, overdue.CheckInterval) {
		node := s.Raft()
		term := node.Status().Term
		id, address := node.Leader()
		if id == "" || id == node.ID() || node.Closed() {
			continue
		}
		s.judgeLeader(&probedLeader{server: s, node: node, leader: consensus.Server{ID: id, Address: address}, term: term})
		_ = s.probing.client.Keep(nil) // a connection that fails to close is gone too
	}
}

// judgeLeader probes a leader, and applies the rule to it, until its term ends.
func (s *Server) judgeLeader(l *probedLeader) {
	var prober sync.WaitGroup
	defer prober.Wait()
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	prober.Go(func() { l.sendProbes(ctx) })
	s.probing.current.Store(l)
	defer s.probing.current.Store(nil)

	judge := &s.probing.judge
	judge.Begin(l.term, l.node.ElectionTimeout())
	defer judge.End()
	for {
		due := time.Now().Add(overdue.CheckInterval)
		if !sleep(ctx, overdue.CheckInterval) || l.isFormer() {
			return
		}
		judge.Check(l, due)
	}
}

// leaderDelay returns how long this follower's probes wait for its leader, or 0 if it follows none.
func (s *Server) leaderDelay() time.Duration {
	l := s.probing.current.Load()
	if l == nil {
		return 0
	}
	return l.delay()
}

// A probedLeader is the leader of one term, as this server sees it. It implements overdue.Follower.
type probedLeader struct {
	server *Server
	node   *consensus.Node
	leader consensus.Server
	term   uint64

	mu       sync.Mutex
	due      time.Time     // when the first probe without a response was sent; zero between two probes
	failure  error         // of the last probe
	lastWait time.Duration // for the last response
}

// isFormer reports whether the leader's term is over. It is not if raft has only forgotten the leader: otherwise one cut link
// would protect a sick leader.
func (l *probedLeader) isFormer() bool {
	_, address := l.node.Leader()
	isReplaced := address != "" && address != l.leader.Address
	return isReplaced || l.node.Closed() || l.node.Status().Term != l.term
}

// sendProbes sends one probe after another, until ctx ends.
func (l *probedLeader) sendProbes(ctx context.Context) {
	for {
		l.beginProbe()
		_, err := l.server.sendProbe(ctx, l.leader)
		l.endProbe(err)
		pause := overdue.ProbeInterval
		if err != nil {
			pause = probeRetryInterval
		}
		if !sleep(ctx, pause) {
			return
		}
	}
}

func (l *probedLeader) beginProbe() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.due.IsZero() {
		l.due = time.Now()
	}
}

func (l *probedLeader) endProbe(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failure = err
	if err == nil {
		l.lastWait = time.Since(l.due)
		l.due = time.Time{}
	}
}

func (l *probedLeader) Wait() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.due.IsZero() {
		return 0
	}
	return time.Since(l.due)
}

// delay returns the wait for the last response, or the current wait if that is longer.
func (l *probedLeader) delay() time.Duration {
	wait := l.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	return max(wait, l.lastWait)
}

func (l *probedLeader) Poll(deadline time.Time) overdue.Poll {
	ctx, cancel := context.WithDeadline(l.server.ctx, deadline)
	defer cancel()
	others, needed, _ := l.server.otherVoters() // after an error there is nobody to ask
	others = slices.DeleteFunc(others, func(m consensus.Server) bool { return m.ID == l.leader.ID })
	poll := overdue.Poll{Needed: needed}
	var mu sync.Mutex
	// Once a majority agrees, a voter that is down need not delay the election.
	pollVoters(ctx, others, needed, func(ctx context.Context, m consensus.Server) (agrees bool) {
		charge, err := l.server.sendProbe(ctx, m)
		if err != nil {
			return false
		}
		mu.Lock()
		defer mu.Unlock()
		poll.Responses = append(poll.Responses, charge)
		return charge.Term == l.term
	})
	return poll
}

func (l *probedLeader) CanVote() bool { return l.node.CanVote() }

func (l *probedLeader) HasRoom() bool { return l.node.HasRoom() }

func (l *probedLeader) Shuns() bool { return l.node.Shuns(l.term) }

func (l *probedLeader) Shun(limit time.Duration) bool {
	if _, address := l.node.Leader(); address == "" {
		return false // the leader is silent, and raft's own election has begun
	}
	if !l.node.Shun(l.leader.ID, l.term) {
		return false
	}
	l.server.log.Warn("deposing an overdue leader", "leader", l.leader.Address, "term", l.term, "limit", limit, "reason", l.describeWait())
	l.server.metrics.deposed.Inc()
	return true
}

// describeWait says why the probes have no response.
func (l *probedLeader) describeWait() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failure != nil {
		return "requests to its server port fail: " + l.failure.Error()
	}
	return "it does not respond in time, as with a slow disk, a bad link or a firewall"
}

// sleep waits for d. It returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
