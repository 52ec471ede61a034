package workload

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	capi "github.com/hashicorp/consul/api"
	"github.com/miekg/dns"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/catalog"
	"tribune/impl/host"
	"tribune/linearizability/raftsafety"
	"tribune/scenarios/cluster"
	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/trace"
)

const (
	dnsPort         = 8600
	resolveEvery    = 2 * time.Second
	resolveTimeout  = 2 * time.Second      // timeout of one query
	resolveAttempts = 3                    // for a query that times out
	resolveGap      = 5 * time.Millisecond // between the agents of a round
	// After the first round, each round covers up to maxResolvedAgents agents, or 1/resolveDivisor of all agents if
	// that is more.
	maxResolvedAgents = 12
	resolveDivisor    = 20
	// dnsLag is the time by which the responding server may be behind the leader without faults.
	dnsLag = time.Second
	// dnsSilence is how long an agent may go without answering in a healthy cluster, since UDP packets can be lost.
	dnsSilence = 20 * time.Second
)

// resolution is the result of a DNS lookup of a service.
type resolution struct {
	sent, received time.Duration
	found          []string // addresses, sorted
}

// answer records an answered DNS query: the agent that was asked, the question and the result.
type answer struct {
	agent string
	question
	resolution
}

// question is a DNS name without the domain, and the ID of the service that it resolves to.
type question struct{ name, service string }

// questions returns the DNS questions about the services of a group of client agents: for each service, a
// service lookup and a lookup of the prepared query of the same name.
func questions(group int) []question {
	web := machine.ServiceName(machine.Web, group)
	job := machine.ServiceName(machine.Job, group)
	return []question{
		{web + ".service", machine.Web},
		{job + ".service", machine.Job},
		{web + ".query", machine.Web},
		{job + ".query", machine.Job},
	}
}

// resolver queries the DNS server of each client agent for the services of its group.
type resolver struct {
	*base.Env
	node    *sim.Node
	last    map[string]resolution // the last answers, by agent and name
	answers []answer              // all answers
}

// resolve is the program of a node that creates the prepared queries, and then queries the DNS servers of the client
// agents for their services.
func (s *resolver) resolve(ctx context.Context, h host.Host, _ *slog.Logger) error {
	if err := s.createPreparedQueries(ctx, h); err != nil {
		return err
	}
	agents := s.Plan.AgentNames()
	next, count := 0, len(agents) // the first round makes all agents connect to their servers
	// Each agent has a goroutine, so that timeouts at one do not make the others seem silent.
	var wg sync.WaitGroup
	defer wg.Wait()
	busy := make([]atomic.Bool, len(agents))
	for round := uint16(0); ; round++ {
		for range count {
			if i := next; busy[i].CompareAndSwap(false, true) {
				wg.Go(func() {
					defer busy[i].Store(false)
					s.query(ctx, h.Network(), agents[i], round)
				})
				base.Sleep(ctx, resolveGap)
			}
			next = (next + 1) % len(agents)
		}
		count = s.perRound()
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(resolveEvery):
		}
	}
}

// perRound returns the number of agents queried in each round after the first.
func (s *resolver) perRound() int {
	n := len(s.Plan.AgentNames())
	return min(n, max(maxResolvedAgents, n/resolveDivisor))
}

// query sends all questions to the DNS server of an agent.
func (s *resolver) query(ctx context.Context, n host.Network, agent string, id uint16) {
	for _, q := range questions(s.Machines.ByAgent[agent].Group) {
		sent := s.World.Now()
		found, err := lookup(ctx, n, agent, q.name, id)
		for attempt := 1; attempt < resolveAttempts && os.IsTimeout(err) && ctx.Err() == nil; attempt++ {
			sent = s.World.Now()
			found, err = lookup(ctx, n, agent, q.name, id)
		}
		if err != nil {
			continue // the agent returned an error, or no response arrived in time
		}
		s.World.Recordf(trace.Op, "resolver", agent, "%s is at %v", q.name, found)
		r := resolution{sent, s.World.Now(), found}
		s.last[agent+" "+q.name] = r
		s.checkTimely(agent, q, r)
		s.answers = append(s.answers, answer{agent, q, r})
	}
}

// maxSilence returns how long one agent may go without answering, given that agents are queried round-robin.
func (s *resolver) maxSilence() time.Duration {
	return dnsSilence + time.Duration((len(s.Plan.AgentNames())-1)/s.perRound())*2*resolveEvery
}

// createPreparedQueries creates a prepared query for each service. It accepts one that already exists, since an
// earlier request may have succeeded without a response.
func (s *resolver) createPreparedQueries(ctx context.Context, h host.Host) error {
	c, err := s.NewClient(0, "resolver", h.Network(), s.Cluster.Timeout())
	if err != nil {
		return err
	}
	for _, service := range s.Machines.ServiceNames() {
		q := &capi.PreparedQueryDefinition{Name: service, Service: capi.ServiceQuery{Service: service}}
		for {
			_, _, err := c.API().PreparedQuery().Create(q, (&capi.WriteOptions{}).WithContext(ctx))
			if err == nil || strings.Contains(err.Error(), "aliases an existing query") {
				break
			}
			c.Switch()
			base.Sleep(ctx, base.RetryDelay)
			if ctx.Err() != nil {
				return nil
			}
		}
	}
	return nil
}

// lookup queries an agent for the addresses of a name.
func lookup(ctx context.Context, n host.Network, agent, name string, id uint16) ([]string, error) {
	found, _, err := lookupWithTTL(ctx, n, agent, name, id)
	return found, err
}

// lookupWithTTL is like lookup, and also returns the time for which a cache may keep the answer.
func lookupWithTTL(ctx context.Context, n host.Network, agent, name string, id uint16) ([]string, time.Duration, error) {
	reply, err := exchange(ctx, n, agent, name, id)
	switch {
	case err != nil:
		return nil, 0, err
	case reply.Rcode != dns.RcodeSuccess && reply.Rcode != dns.RcodeNameError:
		return nil, 0, fmt.Errorf("%s", dns.RcodeToString[reply.Rcode])
	}
	found := []string{}
	var ttl uint32
	for _, rr := range slices.Concat(reply.Ns, reply.Answer) {
		switch rr := rr.(type) {
		case *dns.SOA: // it comes with an empty answer (RFC 2308, section 5)
			ttl = min(rr.Hdr.Ttl, rr.Minttl)
		case *dns.A: // all have the same TTL (RFC 2181, section 5.2)
			ttl = rr.Hdr.Ttl
			found = append(found, rr.A.String())
		}
	}
	slices.Sort(found)
	return found, time.Duration(ttl) * time.Second, nil
}

// exchange sends an agent the question for the addresses of a name, and returns its reply.
func exchange(ctx context.Context, n host.Network, agent, name string, id uint16) (*dns.Msg, error) {
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	c, err := n.Dial(ctx, "udp", net.JoinHostPort(agent, fmt.Sprint(dnsPort)))
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }() // a UDP socket has nothing to flush
	if end, ok := ctx.Deadline(); ok {
		if err := c.SetDeadline(end); err != nil {
			return nil, err
		}
	}
	m := new(dns.Msg)
	m.SetQuestion(name+".consul.", dns.TypeA)
	m.SetEdns0(dns.DefaultMsgSize, false)
	m.Id = id
	conn := &dns.Conn{Conn: c, UDPSize: dns.DefaultMsgSize}
	if err := conn.WriteMsg(m); err != nil {
		return nil, err
	}
	return conn.ReadMsg()
}

// checkTimely reports an answer that omits an instance that has been up, or lists one that has been down, for longer
// than the detection time. It applies only to scenarios with checks.bounds.
func (s *resolver) checkTimely(agent string, q question, r resolution) {
	if s.Plan.Scenario.Checks.Bounds == "" {
		return
	}
	detectionLimit := machine.SuspicionBound(len(s.Plan.MemberNames())) + dnsLag
	for _, m := range s.Machines.Groups[s.Machines.ByAgent[agent].Group] {
		listed := slices.Contains(r.found, m.Address)
		changed := m.Changed[q.service]
		switch {
		case m.Stopped > 0 && listed && r.sent-m.Stopped > detectionLimit:
			invariant.DNS.Violate(s.World,
				"%s resolved %s to the instance on %s at %v, although the agent there stopped at %v",
				agent, q.name, m.Agent, r.sent, m.Stopped)
		case m.Stopped == 0 && changed > 0 && r.sent-changed > s.Machines.Detection()+dnsLag && listed != m.Up(q.service):
			invariant.DNS.Violate(s.World,
				"%s resolved %s at %v: the instance on %s has listed=%t, but has had up=%t since %v",
				agent, q.name, r.sent, m.Agent, listed, m.Up(q.service), changed)
		}
	}
}

// resolved reports whether the last DNS answers of all client agents are recent, and list exactly the instances that
// are up in the agent's group.
func (s *resolver) resolved() (bool, string) {
	for group := range s.Machines.Groups {
		if ok, reason := s.resolvedIn(group); !ok {
			return false, reason
		}
	}
	return true, ""
}

// resolvedIn is like resolved, for the agents of one group.
func (s *resolver) resolvedIn(group int) (bool, string) {
	up := map[string][]string{}
	for _, service := range []string{machine.Web, machine.Job} {
		up[service] = s.Machines.Addresses(service, group)
	}
	for _, m := range s.Machines.Groups[group] {
		for _, q := range questions(group) {
			r, known := s.last[m.Agent+" "+q.name]
			if !known {
				return false, fmt.Sprintf("the DNS server of %s has never resolved %s", m.Agent, q.name)
			}
			if want := up[q.service]; !slices.Equal(r.found, want) {
				return false, fmt.Sprintf("the DNS server of %s resolved %s to %v at %v, want %v", m.Agent, q.name,
					r.found, r.sent, want)
			}
			if age := s.World.Now() - r.sent; age > s.maxSilence() {
				return false, fmt.Sprintf("the DNS server of %s has not resolved %s for %v",
					m.Agent, q.name, age)
			}
		}
	}
	return true, ""
}

// commitDelay bounds how late cluster.Monitor sees a commit when the server that learned of it first is killed or
// paused.
const commitDelay = 15 * time.Second

// checkAge reports DNS answers that are older than max_stale, if the scenario sets it. An answer is too old if no
// committed state between the oldest allowed time and the answer has its addresses. An empty answer to a prepared
// query is not checked.
func (s *resolver) checkAge(entries []raftsafety.Entry, commits cluster.Commits) error {
	limit := s.Plan.Scenario.Workload.MaxStale.Duration
	if limit == 0 || len(s.answers) == 0 || entries == nil {
		return nil
	}
	byService, err := serviceVersions(entries, s.Machines.ServiceNames())
	if err != nil {
		return err
	}
	serverClocks := s.Cluster.Clocks(s.Plan.ServerNames()...)
	for _, a := range s.answers {
		if len(a.found) == 0 && strings.HasSuffix(a.name, ".query") {
			continue // the server may not have had the prepared query yet
		}
		maxAge := serverClocks.Longest(limit+s.Plan.Scenario.Checks.Lag.Duration, a.sent)
		minIndex := commits.By(a.sent - maxAge - cluster.PollInterval)
		maxIndex := commits.By(a.received + commitDelay)
		if !byService[machine.ServiceName(a.service, s.Machines.ByAgent[a.agent].Group)].had(a.found, minIndex, maxIndex) {
			invariant.AgeOfDNSAnswers.Violate(s.World,
				"%s resolved %s to %v at %v, which matches no committed state of the preceding %v", a.agent, a.name,
				a.found, a.sent, limit)
		}
	}
	return nil
}

// version holds the addresses of a service's healthy instances, and the log index at which they took effect.
type version struct {
	index     uint64
	addresses []string // sorted
}

// versions are the versions of a service, in order.
type versions []version

// had reports whether the service had exactly these addresses at some index from minIndex to maxIndex.
func (v versions) had(found []string, minIndex, maxIndex uint64) bool {
	for i := len(v) - 1; i >= 0; i-- {
		if v[i].index <= maxIndex && slices.Equal(v[i].addresses, found) {
			return true
		}
		if v[i].index <= minIndex {
			return false
		}
	}
	return len(found) == 0
}

// serviceVersions replays entries, and returns the successive versions of each service, by name.
func serviceVersions(entries []raftsafety.Entry, services []string) (map[string]versions, error) {
	all := map[string]versions{}
	watched := map[string]watchSet{}
	_, err := cluster.Replay(entries, func(index uint64, m *fsm.FSM) error {
		for _, service := range services {
			if ws := watched[service]; ws != nil && !changed(ws) {
				continue
			}
			watched[service] = watchSet{}
			_, found, err := catalog.Health(m.Store().Read(), watched[service], service, nil, nil, false)
			if err != nil {
				return err
			}
			up := []string{}
			for _, n := range found {
				if !slices.ContainsFunc(n.Checks,
					func(c api.HealthCheck) bool { return c.Status == api.HealthCritical }) {
					up = append(up, n.Node.Address)
				}
			}
			slices.Sort(up)
			if known := all[service]; len(known) == 0 || !slices.Equal(known[len(known)-1].addresses, up) {
				all[service] = append(known, version{index, up})
			}
		}
		return nil
	})
	return all, err
}

// watchSet holds the watch channels of data that were read. One of them closes when the data change.
type watchSet = map[<-chan struct{}]struct{}

// changed reports whether any channel in ws is closed.
func changed(ws watchSet) bool {
	for c := range ws {
		select {
		case <-c:
			return true
		default:
		}
	}
	return false
}
