package dns

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/miekg/dns"
)

// A prefetch looks up over UDP the host names that wait for a worker, in an answer to a client over TCP. Recursors serve few
// connections, so a large answer would otherwise be slow, and a few dead names would hold up all the others.
//
// The workers remain responsible for every name, and never wait for the prefetch. They take names from the front of the answer,
// the prefetch takes them from the back, and a worker skips each query that the prefetch has answered. So if UDP fails in any
// way, as at a tunnel or a firewall, the answer is neither smaller nor later than without a prefetch.
type prefetch struct {
	ctx      context.Context
	cancel   context.CancelFunc
	hosts    []*entry     // all entries that were pending, in their order
	taken    atomic.Int32 // how many the prefetch has taken, from the back
	fetchers sync.WaitGroup

	mu      sync.Mutex
	answers map[dns.Question][]dns.RR
}

func newPrefetch(ctx context.Context, hosts []*entry) *prefetch {
	p := &prefetch{hosts: hosts, answers: map[dns.Question][]dns.RR{}}
	p.ctx, p.cancel = context.WithCancel(ctx)
	return p
}

// stop ends the queries of the prefetch, and waits for its goroutines. The workers must have stopped.
func (p *prefetch) stop() {
	p.cancel()
	p.fetchers.Wait()
}

// records returns the answer records for a question, and whether the prefetch has them. p may be nil.
func (p *prefetch) records(q dns.Question) ([]dns.RR, bool) {
	if p == nil {
		return nil, false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	answer, found := p.answers[q]
	var copies []dns.RR // instances may have the same host name, and each sets the TTL
	for _, rr := range answer {
		copies = append(copies, dns.Copy(rr))
	}
	return copies, found
}

func (p *prefetch) store(q dns.Question, answer []dns.RR) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.answers[q] = answer
}

// take returns the last host name that neither a worker nor a fetcher has taken, given the number of pending entries.
func (p *prefetch) take(pending int) (host string, ok bool) {
	n := int(p.taken.Add(1))
	if n > pending {
		return "", false
	}
	return p.hosts[len(p.hosts)-n].host, true
}

// hasTooManyFetchers reports whether the fetchers of all answers exceed what the workers over UDP leave of their shared limit.
// Those workers do not count the fetchers in return, since they have no other way to an address.
func (s *Server) hasTooManyFetchers() bool {
	return s.fetchers.Load()+s.udpWorkers.running.Load() > sharedUDPWorkers
}

// tryStartFetcher starts a goroutine of the prefetch, if the answer has one, a name is left for it, and there is room.
func (r *request) tryStartFetcher(t *targets) {
	p := r.prefetch
	if p == nil || int(p.taken.Load()) >= len(t.pending) {
		return
	}
	r.fetchers.Add(1)
	if r.hasTooManyFetchers() {
		r.fetchers.Add(-1)
		return
	}
	p.fetchers.Go(func() {
		defer r.fetchers.Add(-1)
		r.fetchPending(t)
	})
}

// fetchPending prefetches pending names. Like a worker, it starts another fetcher before each, and stops at its first timeout.
func (r *request) fetchPending(t *targets) {
	for r.prefetch.ctx.Err() == nil {
		host, ok := r.prefetch.take(len(t.pending))
		if !ok {
			return
		}
		r.tryStartFetcher(t)
		err := r.fetch(host)
		if isTimeout(err) || r.hasTooManyFetchers() {
			return
		}
	}
}

// fetch stores the answers that a worker would get for a host name. So it asks only the first recursor, since the next may know
// less, and it leaves a failed or truncated lookup to the workers. It returns the error of a query that got no response.
func (r *request) fetch(host string) error {
	if r.domainOf(dns.CanonicalName(host)) != "" { // the catalog has this name
		return nil
	}
	first := r.recursorOrder()[0]
	for _, qtype := range []uint16{dns.TypeA, dns.TypeAAAA} {
		query := hostQuery(host, qtype)
		resp, err := r.queryRecursor(r.prefetch.ctx, "udp", first, query)
		if err != nil {
			return err
		}
		if isFailure(resp) || resp.Truncated {
			return nil
		}
		r.prefetch.store(query.Question[0], resp.Answer)
	}
	return nil
}
