package replicas

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"tribune/impl/api"
)

// Findings lists the servers that differed or were disputed, and have not agreed with a majority since. So a server that
// merely stops still counts. Each server keeps a copy in memory, from which a new leader continues.
type Findings struct {
	Serial    uint64   // rises with each change, to tell which copy is the newest
	Differing []string // raft IDs, sorted; a name is unknown while gossip does not list its server
}

func (f Findings) equals(other Findings) bool {
	return f.Serial == other.Serial && slices.Equal(f.Differing, other.Differing)
}

// updateFindings sets r.Findings, and sends them to the servers whose copy is outdated.
func (r *Round) updateFindings(ctx context.Context) {
	for _, p := range r.servers {
		if p.beginning != nil && p.beginning.Findings.Serial > r.Findings.Serial {
			r.Findings = p.beginning.Findings
		}
	}
	if differing := r.differing(r.Findings.Differing); !slices.Equal(differing, r.Findings.Differing) {
		r.Findings = Findings{Serial: r.Findings.Serial + 1, Differing: differing}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	concurrently(r.servers, func(p *participant) {
		if p.beginning != nil && !p.beginning.Findings.equals(r.Findings) {
			_, _ = p.Replica.Remember(ctx, RememberRequest{Round: r.id, Findings: r.Findings}) // the next round retries
		}
	})
}

// differing returns Findings.Differing after this round, given its earlier value.
func (r *Round) differing(before []string) (after []string) {
	for _, p := range r.servers {
		status := r.verdict.status(p)
		isFound := status == api.RaftDiffers || status == api.RaftDisputed
		isCleared := status == api.RaftAgrees && r.verdict.hasMajority
		if isFound || slices.Contains(before, p.ID) && !isCleared {
			after = append(after, p.ID)
		}
	}
	slices.Sort(after)
	return after
}

// Skipped returns the number of servers that the round has not compared.
func (r *Round) Skipped() (n int) {
	for _, p := range r.servers {
		if p.Skip != "" {
			n++
		}
	}
	return n
}

// Log logs the round and the differences that it has found. It names no key, since the log's readers need no permission for keys.
func (r *Round) Log(log *slog.Logger) {
	log.Debug("compared the servers' data", "index", r.index, "servers", len(r.servers), "skipped", r.Skipped())
	var disputed []string
	for _, s := range r.Report().Servers {
		switch s.Status {
		case api.RaftDisputed:
			disputed = append(disputed, s.Node)
		case api.RaftDiffers:
			log.Error("a server holds different data than the majority; run 'tribune operator raft verify'",
				"server", s.Node, "index", r.index, "tables", strings.Join(s.Tables, ","))
		}
	}
	if len(disputed) > 0 {
		log.Error("one of these servers holds different data, but no majority can tell which; run 'tribune operator raft verify'",
			"servers", strings.Join(disputed, ","), "index", r.index)
	}
}
