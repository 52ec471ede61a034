package replicas

import (
	"context"
	"slices"

	"tribune/impl/api"
)

// ReportWithKeys is like Report, but also names each server's first differing key among those that a token may read.
// It must be called before the next round. If a server does not list its keys in time, the name is left out.
func (r *Round) ReportWithKeys(ctx context.Context, token string) api.RaftVerification {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	reference := r.verdict.reference
	return r.report(func(p *participant) string {
		if slices.Equal(p.digest.Chunks, reference.digest.Chunks) {
			return ""
		}
		req := RowsRequest{Round: r.id, Chunk: commonPrefix(p.digest.Chunks, reference.digest.Chunks)}
		req.Token = token
		own, err := p.Replica.Rows(ctx, req)
		if err != nil {
			return ""
		}
		right, err := reference.Replica.Rows(ctx, req)
		if err != nil {
			return ""
		}
		return firstDifference(own, right)
	})
}

// firstDifference returns the first key that only one of two sorted lists has, or that has different hashes in them. It
// returns "" if the lists are equal.
func firstDifference(a, b []Row) string {
	switch i := commonPrefix(a, b); {
	case i < len(a) && i < len(b):
		return min(a[i].Key, b[i].Key)
	case i < len(a):
		return a[i].Key
	case i < len(b):
		return b[i].Key
	}
	return ""
}

// commonPrefix returns the number of equal items at the start of a and b.
func commonPrefix[Item comparable](a, b []Item) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}
