package dns

import (
	"context"
	"errors"
	"net/netip"
	"sync"
	"time"

	"github.com/miekg/dns"

	"tribune/impl/system"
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

// A udpPort is what all queries have learned about the UDP port of a recursor.
type udpPort struct {
	mu       sync.Mutex
	state    *portState
	closedAt time.Time
}

// A portState lasts until closedPortMemory after the port was found closed.
type portState struct {
	open       context.Context // canceled when the port is found closed
	markClosed context.CancelFunc

	dial       sync.Once // sets acceptsTCP
	acceptsTCP bool
}

// current returns the port's state.
func (p *udpPort) current() *portState {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.currentLocked()
}

func (p *udpPort) currentLocked() *portState {
	isOutdated := p.state != nil && p.state.open.Err() != nil && time.Since(p.closedAt) >= closedPortMemory
	if p.state == nil || isOutdated {
		p.state = &portState{}
		p.state.open, p.state.markClosed = context.WithCancel(context.Background())
	}
	return p.state
}

// recordClosed records that a query has found the port closed.
func (p *udpPort) recordClosed() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if state := p.currentLocked(); state.open.Err() == nil {
		p.closedAt = time.Now()
		state.markClosed()
	}
}

// queryInFirstPass queries a recursor over UDP for a client over TCP. It returns errNeedsTCP if the recursor may do better over
// TCP. That excludes a timeout and SERVFAIL, which are what a dead name gets.
func (r *request) queryInFirstPass(ctx context.Context, addr netip.AddrPort, query *dns.Msg) (*dns.Msg, error) {
	port := r.udpPorts[addr].current()
	udpCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	if port.open.Err() != nil {
		cancel()
	}
	stop := context.AfterFunc(port.open, cancel)
	defer stop()

	udp := endpoint{"udp", addr}
	resp, err := r.queryEndpoint(udpCtx, udp, query)
	switch {
	case err == nil && isFailure(resp) && resp.Rcode != dns.RcodeServerFailure:
		return nil, errNeedsTCP
	case err == nil || r.hasTimedOut(udp):
		return resp, err
	case port.open.Err() != nil && !r.acceptsTCP(ctx, addr, port):
		return nil, errors.New("its ports for UDP and TCP are closed") // the next recursor can still be asked over UDP
	}
	return nil, errNeedsTCP
}

// acceptsTCP reports whether a recursor whose UDP port is closed accepts connections. Only the first lookup tries that.
func (r *request) acceptsTCP(ctx context.Context, addr netip.AddrPort, port *portState) bool {
	port.dial.Do(func() {
		ctx, cancel := context.WithTimeout(ctx, r.RecursorTimeout)
		defer cancel()
		socket, err := system.Dial(ctx, "tcp", addr.String())
		if err == nil {
			_ = socket.Close() // nothing was written
		}
		port.acceptsTCP = !system.IsRefused(err) // after any other error, the second pass decides
	})
	return port.acceptsTCP
}
