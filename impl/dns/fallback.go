package dns

import (
	"context"
	"errors"
	"net/netip"
	"sync"
	"time"

	"github.com/miekg/dns"
)

// The host names of an answer are looked up over UDP even for a client over TCP, since recursors serve few connections. But
// a response over UDP may be truncated, and a recursor may serve only the client's transport, as through a tunnel. Such names
// get a second pass over TCP, with fewer workers; see resolveTargets.
//
// Letting each lookup fall back by itself would be simpler. But the lookups would then open too many connections, or queue for
// them behind the dead names of other answers.

// errNeedsTCP ends a lookup of the first pass that the second must repeat.
var errNeedsTCP = errors.New("the recursor does not serve this query over UDP")

// closedPortMemory is how long the first pass takes a recursor's UDP port for closed after any query has found it so. The lookups
// cannot each find that out: a host sends only about one ICMP error a second, so the others would wait for their timeout.
const closedPortMemory = 5 * time.Second

// secondPassReserve is the least time that the second pass gets. Dead names could otherwise use up all the time of an answer.
const secondPassReserve = 750 * time.Millisecond

// A udpPort is what all queries have learned about the UDP port of a recursor.
type udpPort struct {
	mu         sync.Mutex
	open       context.Context // canceled when the port is found closed
	markClosed context.CancelFunc
	closedAt   time.Time
}

// whileOpen returns a context that ends when a query finds the port closed. It has ended if one did so recently.
func (p *udpPort) whileOpen() context.Context {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.renew()
	return p.open
}

// recordClosed records that a query has found the port closed.
func (p *udpPort) recordClosed() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.renew()
	if p.open.Err() == nil {
		p.closedAt = time.Now()
		p.markClosed()
	}
}

// renew takes the port for open, unless it was found closed recently. The caller holds p.mu.
func (p *udpPort) renew() {
	isOutdated := p.open != nil && p.open.Err() != nil && time.Since(p.closedAt) >= closedPortMemory
	if p.open == nil || isOutdated {
		p.open, p.markClosed = context.WithCancel(context.Background())
	}
}

// queryInFirstPass queries a recursor over UDP for a client over TCP. It returns errNeedsTCP if the recursor may do better over
// TCP. That excludes a timeout and SERVFAIL, which are what a dead name gets.
func (r *request) queryInFirstPass(ctx context.Context, addr netip.AddrPort, query *dns.Msg) (*dns.Msg, error) {
	udpCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, condition := range []context.Context{r.udpPorts[addr].whileOpen(), r.firstPass} {
		if condition.Err() != nil {
			cancel() // AfterFunc would do so only after the query is sent
		}
		stop := context.AfterFunc(condition, cancel)
		defer stop()
	}

	udp := endpoint{"udp", addr}
	resp, err := r.queryEndpoint(udpCtx, udp, query)
	hasResult := err == nil && (!isFailure(resp) || resp.Rcode == dns.RcodeServerFailure)
	switch {
	case hasResult || r.hasTimedOut(udp):
		return resp, err
	case len(r.upstream.silent) > 0 && r.firstPass.Err() == nil:
		// Another recursor has timed out, and the second pass would wait for that one again.
		return r.queryEndpoint(ctx, endpoint{"tcp", addr}, query)
	}
	return nil, errNeedsTCP
}
