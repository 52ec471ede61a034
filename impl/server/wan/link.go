package wan

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"tribune/impl/base/wakeup"
	"tribune/impl/request"
	"tribune/impl/rpc"
)

// A link probes the server in use every probeInterval. If that server does not respond or has no leader,
// the link probes all servers concurrently. An outage is therefore detected within three probeTimeouts, and a
// recovery within one probeTimeout plus a handshake.
const (
	probeInterval = 2 * time.Second
	probeTimeout  = 3 * time.Second
	minProbeDelay = 100 * time.Millisecond // limits the rate of the probes that failed requests trigger

	// settleTime is how long one server must have lacked a route, and another have had one, before requests take a detour.
	// If the link of the whole datacenter fails, recovers, flaps or loses packets, servers differ only for a few probes.
	settleTime = 10 * time.Second
	// maxLeaderAge is how long a route counts as steady after a probe has found a leader.
	maxLeaderAge = 2 * probeInterval

	rttSamples   = 8  // the round-trip time is the minimum of this many, which excludes queueing delay
	oneWayProbes = 10 // warn only when link.oneWay reaches this, since one direction may recover before the other
)

// state is the result of a link's latest probes.
type state struct {
	server string        // address for requests; empty if no server responds
	err    error         // why no server responds
	rtt    time.Duration // 0 until a probe has succeeded

	since    time.Time // when the datacenter became reachable, or unreachable; maintained by link.set
	leaderAt time.Time // when a probe last found a leader; zero if none has since the datacenter was unreachable
}

// isLost reports whether the datacenter has been unreachable for settleTime.
func (s state) isLost() bool { return s.err != nil && time.Since(s.since) > settleTime }

// isSteady reports whether the datacenter has been reachable for settleTime, and has just had a leader.
func (s state) isSteady() bool {
	hasLeader := time.Since(s.leaderAt) < maxLeaderAge
	return hasLeader && time.Since(s.since) > settleTime
}

// link is the connection to another datacenter.
type link struct {
	datacenter         string
	localDC, localAddr string // this server's datacenter and address
	log                *slog.Logger
	// Probes have connections of their own, so that a large response on a slow link cannot delay
	// them until the link seems dead.
	requests, probes *rpc.Client
	wake             chan struct{} // requests a probe before probeInterval has passed
	recovered        chan<- struct{}
	probed           chan struct{} // closed when state is first set

	ctx  context.Context
	stop context.CancelFunc

	rtts   []time.Duration // latest samples; used only by the run goroutine
	oneWay int             // consecutive probes whose receiver could not reach us; used only by the run goroutine

	mu      sync.Mutex
	servers []string
	state   state
}

func newLink(ctx context.Context, c Config, datacenter string, servers []string, recovered chan<- struct{}) *link {
	l := &link{
		datacenter: datacenter, localDC: c.Datacenter, localAddr: c.Address, servers: servers,
		log:      c.Logger.With("datacenter", datacenter),
		requests: c.NewClient(datacenter), probes: c.NewClient(datacenter),
		wake: make(chan struct{}, 1), recovered: recovered, probed: make(chan struct{}),
	}
	l.ctx, l.stop = context.WithCancel(ctx)
	l.requests.WithFailover(l.replaceSilent)
	return l
}

// replaceSilent implements rpc.Failover. If the server that it chooses has no leader, the next probe finds that out.
func (l *link) replaceSilent(ctx context.Context, silent string) bool {
	l.mu.Lock()
	others := slices.DeleteFunc(slices.Clone(l.servers), func(address string) bool { return address == silent })
	l.mu.Unlock()
	other := rpc.First(ctx, others, l.requests.Responds)
	if other == "" {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.state.server == silent {
		l.state.server = other
	}
	return true
}

func (l *link) setServers(servers []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.servers = servers
	if !slices.Contains(servers, l.state.server) {
		wakeup.Send(l.wake)
	}
}

func (l *link) current() state {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state
}

// await returns the state of the link, waiting until the probes have first set it.
func (l *link) await(ctx context.Context) (state, error) {
	select {
	case <-l.probed:
		return l.current(), nil
	case <-l.ctx.Done():
		return state{}, l.ctx.Err()
	case <-ctx.Done():
		return state{}, ctx.Err()
	}
}

// run probes the datacenter until the link is stopped.
func (l *link) run() {
	for l.ctx.Err() == nil {
		next := time.After(probeInterval)
		l.selectServer()
		select {
		case <-l.ctx.Done():
		case <-next:
		case <-l.wake:
			time.Sleep(minProbeDelay)
		}
	}
	if err := errors.Join(l.requests.Close(), l.probes.Close()); err != nil {
		l.log.Warn("could not close the connections to a datacenter", "error", err)
	}
}

// selectServer keeps the server in use while it responds and has a leader, and otherwise looks for another.
func (l *link) selectServer() {
	l.mu.Lock()
	servers, inUse := l.servers, l.state.server
	l.mu.Unlock()
	if err := errors.Join(l.requests.Keep(servers), l.probes.Keep(servers)); err != nil {
		l.log.Warn("could not close the connection to a former server", "error", err)
	}
	if slices.Contains(servers, inUse) {
		if p := l.probe(inUse); p.err == nil && p.HasLeader {
			l.use(p)
			return
		}
	}
	l.search(servers)
}

// search probes all servers. It uses the first that responds, and switches to the first that has a leader.
func (l *link) search(servers []string) {
	results := make(chan probeResult)
	for _, address := range servers {
		go func() { results <- l.probe(address) }()
	}
	var best *probeResult
	var failed []probeResult
	for range servers {
		switch p := <-results; {
		case p.err != nil:
			failed = append(failed, p)
		case best == nil || p.HasLeader && !best.HasLeader:
			best = &p
			l.use(p)
		}
	}
	if best == nil && l.ctx.Err() == nil {
		l.set(state{err: fmt.Errorf("%s: %w", failed[0].address, failed[0].err), rtt: l.current().rtt})
	}
	for _, p := range failed {
		l.requests.Drop(p.address) // its pending requests would hang
	}
}

// probeResult is the outcome of a probe.
type probeResult struct {
	request.ProbeResponse
	address string
	rtt     time.Duration
	err     error
}

func (l *link) probe(address string) probeResult {
	ctx, cancel := context.WithTimeout(l.ctx, probeTimeout)
	defer cancel()
	start := time.Now()
	p := probeResult{address: address}
	p.err = l.probes.Invoke(ctx, address, request.WANProbe().Name, request.ProbeRequest{From: l.localDC}, &p.ProbeResponse)
	p.rtt = time.Since(start)
	if p.err == nil && p.Datacenter != l.datacenter {
		p.err = fmt.Errorf("the server there belongs to datacenter %s", p.Datacenter)
	}
	if p.err != nil {
		l.probes.Drop(address) // TCP backs off exponentially; a new connection notices a healed link sooner
	}
	return p
}

// use sends further requests to the server that responded to p.
func (l *link) use(p probeResult) {
	l.rtts = append(l.rtts, p.rtt)
	l.rtts = l.rtts[max(0, len(l.rtts)-rttSamples):]
	leaderAt := l.current().leaderAt
	if p.HasLeader {
		leaderAt = time.Now()
	}
	l.set(state{server: p.address, rtt: slices.Min(l.rtts), leaderAt: leaderAt})
	if p.ReverseError == "" {
		l.oneWay = 0
	} else if l.oneWay++; l.oneWay == oneWayProbes {
		l.log.Warn(l.describeOneWay(p.ReverseError))
	}
}

func (l *link) set(s state) {
	l.mu.Lock()
	old := l.state
	isFirst := old.since.IsZero()
	hasFlipped := (s.err == nil) != (old.err == nil)
	s.since = old.since
	if isFirst || hasFlipped {
		s.since = time.Now()
	}
	l.state = s
	l.mu.Unlock()
	if isFirst {
		close(l.probed)
	}
	switch {
	case s.err != nil && old.err == nil:
		l.log.Warn("datacenter is unreachable; requests to it fail immediately until it responds, or they find a detour",
			"error", s.err)
	case s.err == nil && old.server == "":
		l.log.Info("datacenter is reachable", "server", s.server)
		wakeup.Send(l.recovered)
	}
}
