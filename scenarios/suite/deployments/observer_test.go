package deployments

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"
)

// Releases differ in how they identify a cluster, so the observer goes by the data. At every leader it keeps writing a
// beat, which names the cluster and has a serial number. A blocking query at every agent shows whose beats arrive there.

const (
	beatInterval   = 4 * time.Second
	requestTimeout = 2 * time.Second
	// beatTimeout is the age at which a cluster's last beat no longer shows that it works.
	beatTimeout = beatInterval + requestTimeout
)

// A cluster is one history of writes.
type cluster struct {
	number   int
	founder  *machine
	recovery *recovery // the one that created it, if any

	leader   *machine
	voters   []*machine // as a server last listed them
	keys     []string   // that it has acknowledged; each beat adds one
	serial   int        // of the last beat that it has acknowledged
	lastBeat time.Duration
	lastTry  time.Duration // when the latest beat was sent, which may never be acknowledged
	since    time.Duration // no beat has been missing since then
}

func (c *cluster) String() string {
	if c == nil {
		return "no cluster"
	}
	return fmt.Sprintf("cluster %d (of %s)", c.number, c.founder.name)
}

type beat struct {
	cluster *cluster
	serial  int
}

type observer struct {
	clusters   []*cluster
	transport  http.Transport
	logsAgents bool
	result     result
}

func (s *site) logf(format string, args ...any) {
	s.result.Log = append(s.result.Log, fmt.Sprintf("%6.1f  ", s.world.Now().Seconds())+fmt.Sprintf(format, args...))
}

// works reports whether a cluster has acknowledged its latest beat.
func (s *site) works(c *cluster) bool {
	return c != nil && c.serial > 0 && c.leader.wanted && s.world.Now()-c.lastBeat <= beatTimeout
}

// serving returns the cluster whose current beats reach a machine, or nil.
func (s *site) serving(m *machine) *cluster {
	c := m.heard.cluster
	if !m.node.Running() || !s.works(c) || m.heard.serial < c.serial {
		return nil
	}
	return c
}

// await reports whether a condition holds within a time.
func (s *site) await(limit time.Duration, holds func() bool) bool {
	deadline := s.world.Now() + limit
	for !holds() {
		if s.world.Now() >= deadline {
			return false
		}
		time.Sleep(2 * time.Second)
	}
	return true
}

// writeBeats writes beats at a server whenever it leads.
func (s *site) writeBeats(m *machine) {
	for {
		time.Sleep(beatInterval)
		if !strings.Contains(s.get(m, "/v1/status/leader").body, `"`+m.address()+":") {
			continue
		}
		last := s.get(m, "/v1/kv/beat?raw&consistent")
		if last.ok() || last.status == http.StatusNotFound {
			s.writeBeat(m, s.clusterOfLeader(m, s.parseBeat(last.body)))
		}
	}
}

// clusterOfLeader returns the cluster that a server leads, given the last beat in its data.
func (s *site) clusterOfLeader(m *machine, last beat) *cluster {
	switch r := m.recovery; {
	case r != nil:
		if last.cluster == nil {
			s.violate(keepsData, "%s has no data after its recovery", m.name)
		}
		if r.result == nil {
			r.result = s.newCluster(m, r)
			r.result.keys = slices.Clone(r.keys)
		}
		return r.result
	case last.cluster == nil:
		s.checkFounding(m)
		return s.newCluster(m, nil)
	case last.serial < last.cluster.serial:
		s.violate(keepsData, "%s leads with beat %d of %v, which has acknowledged beat %d",
			m.name, last.serial, last.cluster, last.cluster.serial)
		return s.newCluster(m, nil)
	}
	return last.cluster
}

func (s *site) newCluster(founder *machine, r *recovery) *cluster {
	c := &cluster{number: len(s.clusters) + 1, founder: founder, recovery: r}
	s.clusters = append(s.clusters, c)
	s.logf("%v begins", c)
	return c
}

func (s *site) writeBeat(leader *machine, c *cluster) {
	text := fmt.Sprintf("%d-%d", c.number, c.serial+1)
	c.lastTry = s.world.Now()
	if !s.put(leader, "/v1/kv/kept/"+text, "") || !s.put(leader, "/v1/kv/beat", text) {
		return
	}
	if !s.works(c) {
		s.checkOutage(c)
		c.since = s.world.Now()
		s.logf("%v works, and %s leads it", c, leader.name)
	}
	c.leader = leader
	c.serial++
	c.lastBeat = s.world.Now()
	c.keys = append(c.keys, "kept/"+text)
	s.readVoters(c, leader, time.Second) // a request that waits for a lost server must not delay the next beat
}

// readVoters updates the voters of a cluster from one of its servers.
func (s *site) readVoters(c *cluster, from *machine, timeout time.Duration) {
	var group struct {
		Servers []struct {
			Node, Address string
			Voter         bool
		}
	}
	if !s.request(from, http.MethodGet, "/v1/operator/raft/configuration?stale", "", timeout).decode(&group) {
		return
	}
	if len(group.Servers) == 0 {
		return // a server that has forgotten its group must not excuse an outage
	}
	c.voters = nil
	for _, server := range group.Servers {
		if server.Voter {
			c.voters = append(c.voters, s.find(server.Node, server.Address))
		}
	}
}

// find returns the machine of a voter, or nil. It goes by the address if gossip does not know the name.
func (s *site) find(name, address string) (found *machine) {
	for _, m := range s.machines {
		if m.name == name {
			return m
		}
		if m.address()+":8300" == address {
			found = m
		}
	}
	return found
}

func (s *site) parseBeat(text string) beat {
	var number, serial int
	if _, err := fmt.Sscanf(text, "%d-%d", &number, &serial); err != nil {
		return beat{}
	}
	return beat{s.clusters[number-1], serial}
}

// watch keeps a blocking query on the beat at an agent.
func (s *site) watch(m *machine) {
	const wait = 10 * time.Second
	index := "0"
	for {
		r := s.request(m, http.MethodGet, fmt.Sprintf("/v1/kv/beat?raw&wait=%v&index=%s", wait, index), "", wait+aWhile)
		if r.status == http.StatusInternalServerError && index != "0" {
			s.checkFailedQuery(m, r)
		}
		if !r.ok() {
			index = "0"
			time.Sleep(time.Second)
			continue
		}
		index = r.index
		if m.wanted {
			s.hear(m, s.parseBeat(r.body))
		}
	}
}

func (s *site) hear(m *machine, b beat) {
	if b.serial < b.cluster.serial || b == m.heard {
		return // a recovered cluster has the last beat of its predecessor at first
	}
	if b.cluster != m.heard.cluster {
		s.logf("%s is served by %v", m.name, b.cluster)
		s.checkChange(m, m.heard.cluster, b.cluster)
	}
	m.heard = b
	m.lastHeard = s.world.Now()
	if m.firstHeard < m.started || m.firstHeard == 0 {
		m.firstHeard = m.lastHeard
	}
	if n := len(b.cluster.keys); n > 1 && m.settings.Server {
		m.keys = b.cluster.keys[:n-1] // the last may not be on its disk yet
	}
	m.left = false
	if !slices.Contains(m.past, b.cluster) {
		m.past = append(m.past, b.cluster)
	}
	// A beat that a power failure has interrupted stays unacknowledged, and a recovered server may have it.
	isUnderWay := b.serial > b.cluster.serial && b.cluster.lastTry >= m.started
	isLive := isUnderWay || s.works(b.cluster)
	if m.settings.Server && isLive {
		m.log = b.cluster
		m.recovery = nil
	}
}

// A response has the status 0 if the request has failed.
type response struct {
	status int
	index  string
	body   string
}

func (r response) ok() bool { return r.status == http.StatusOK }

func (r response) decode(into any) bool { return r.ok() && json.Unmarshal([]byte(r.body), into) == nil }

func (s *site) get(m *machine, path string) response {
	return s.request(m, http.MethodGet, path, "", requestTimeout)
}

func (s *site) put(m *machine, path, body string) bool {
	return s.request(m, http.MethodPut, path, body, aWhile).ok()
}

func (s *site) request(m *machine, method, path, body string, timeout time.Duration) response {
	if !m.node.Running() {
		return response{body: "the agent does not run"}
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	address := m.address()
	request, err := http.NewRequestWithContext(ctx, method, "http://"+address+":8500"+path, strings.NewReader(body))
	must(err)
	request.Header["Idempotency-Key"] = nil // lets the transport repeat it on a connection from before a restart
	request.Header.Set("Accept-Encoding", "identity")
	r, err := s.transport.RoundTrip(request)
	if err != nil {
		return response{body: err.Error()}
	}
	defer r.Body.Close()
	content, err := io.ReadAll(r.Body)
	switch {
	case err != nil:
		return response{body: err.Error()}
	case m.address() != address:
		return response{body: "another machine may have responded"}
	}
	return response{r.StatusCode, r.Header.Get("X-Consul-Index"), string(content)}
}
