package replicas

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/consensus"
)

const (
	// requestTimeout bounds all requests to other servers but Digest.
	requestTimeout = 2 * time.Second
	// digestGrace is how much longer than the leader the other servers may take for Digest.
	digestGrace = 5 * time.Second
)

// A Server is a server that a report lists.
type Server struct {
	Node    string
	ID      string // raft ID
	Voter   bool
	Replica Replica
	Skip    string // why the server is not compared; empty if it is
}

// participant is a Server in a round. When the round ends, it has exactly one of Skip, foreign and digest.
type participant struct {
	Server
	beginning *Beginning // nil if Begin has failed
	foreign   string     // why its history cannot be the leader's
	digest    *Digest
}

// A Round is a comparison that the leader has completed.
type Round struct {
	Findings Findings // of this round and the earlier ones

	id      uint64
	index   uint64
	servers []*participant // the leader is the first
	verdict verdict
}

// Compare runs a round on the leader. lastIndex returns the last index of the leader's log, and fails unless a majority
// confirms the leadership afterwards. So no sound server had applied a later entry when lastIndex was called.
func Compare(ctx context.Context, leader Server, others []Server, lastIndex func() (uint64, error)) (*Round, error) {
	r := &Round{id: rand.Uint64(), servers: []*participant{{Server: leader}}}
	for _, s := range others {
		r.servers = append(r.servers, &participant{Server: s})
	}
	if err := r.begin(ctx); err != nil {
		return nil, err
	}
	last, err := lastIndex()
	if err != nil {
		return nil, err
	}
	r.chooseIndex(last)
	if err := r.collectDigests(ctx); err != nil {
		return nil, err
	}
	r.verdict = decide(r.servers)
	r.updateFindings(ctx)
	return r, nil
}

// begin makes all servers record. The leader goes first, so that its recording covers the index at which any other begins.
func (r *Round) begin(ctx context.Context) error {
	begin := func(ctx context.Context, p *participant) error {
		beginning, err := p.Replica.Begin(ctx, BeginRequest{Round: r.id, ID: p.ID})
		if err == nil {
			p.beginning = &beginning
		}
		return err
	}
	if err := begin(ctx, r.servers[0]); err != nil {
		return fmt.Errorf("record the leader's state: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	concurrently(r.servers[1:], func(p *participant) {
		if p.Skip != "" {
			return
		}
		if err := begin(ctx, p); err != nil {
			p.Skip = explain(err)
		}
	})
	return nil
}

// chooseIndex chooses the highest index at which a recording has begun. last is the last index of the leader's log.
func (r *Round) chooseIndex(last uint64) {
	leaderBegan := r.servers[0].beginning.Index
	for _, p := range r.servers {
		if p.Skip != "" {
			continue
		}
		switch began := p.beginning.Index; {
		case began > last: // it has entries of another history, and an idle cluster would never reach its index
			p.foreign = fmt.Sprintf("it has applied entry %d, but the leader's log ends at %d", began, last)
		case began > leaderBegan+consensus.MaxRecorded:
			p.Skip = "it began to record too late"
		default:
			r.index = max(r.index, began)
		}
	}
}

// collectDigests makes all servers hash their state at the round's index. The time for that grows with the state, so the
// leader's own time sets the limit for the others.
func (r *Round) collectDigests(ctx context.Context) error {
	leader := r.servers[0]
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var grace *time.Timer
	concurrently(r.servers, func(p *participant) {
		if p.beginning == nil {
			return
		}
		digest, err := p.Replica.Digest(ctx, DigestRequest{Round: r.id, Index: r.index})
		if p == leader {
			grace = time.AfterFunc(digestGrace, cancel)
		}
		switch {
		case p.Skip != "" || p.foreign != "": // it has passed the index; the request only ends its recording
		case err != nil:
			p.Skip = explain(err)
		default:
			p.digest = &digest
		}
	})
	grace.Stop()
	if leader.digest == nil {
		return fmt.Errorf("hash the leader's state: %s", leader.Skip)
	}
	return nil
}

// concurrently calls f for all servers at once, and waits for the calls.
func concurrently(servers []*participant, f func(*participant)) {
	var wg sync.WaitGroup
	for _, p := range servers {
		wg.Go(func() { f(p) })
	}
	wg.Wait()
}

// explain returns the reason for skipping a server whose request has failed. It is never empty.
func explain(err error) string {
	switch fault.Of(err) {
	case fault.Invalid: // it does not know the request
		return "its release cannot be compared with the leader's"
	case fault.Unavailable, fault.Unknown:
		return "it did not respond: " + err.Error()
	}
	return cmp.Or(err.Error(), "its request has failed")
}

// Report returns the result of the round, sorted by node. It names no key.
func (r *Round) Report() api.RaftVerification {
	return r.report(func(*participant) string { return "" })
}

// report calls keyOf for each server whose digest is not that of the reference.
func (r *Round) report(keyOf func(*participant) string) api.RaftVerification {
	report := api.RaftVerification{Index: r.index}
	reference := r.verdict.reference
	for _, p := range r.servers {
		result := api.RaftVerdict{Node: p.Node, Status: r.verdict.status(p), Reason: cmp.Or(p.Skip, p.foreign)}
		if p.digest != nil && !p.matches(reference) {
			result.Tables = p.digest.differingTables(*reference.digest)
			result.Key = keyOf(p)
		}
		report.Servers = append(report.Servers, result)
	}
	slices.SortStableFunc(report.Servers, func(a, b api.RaftVerdict) int { return cmp.Compare(a.Node, b.Node) })
	return report
}
