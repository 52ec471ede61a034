package tour

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/miekg/dns"

	"tribune/scenarios/cluster"
	"tribune/sim"
)

const (
	touristName    = "tourist"
	touristNetwork = cluster.ClientNetworks - 1
)

// A client sends the tour's requests from a machine of its own. No fault affects that machine or its links.
type client struct {
	world       *sim.World
	node        *sim.Node
	adminSecret string
	links       map[string]*link // by agent
}

// A link holds the connections to one process of an agent.
type link struct {
	process   int
	transport *http.Transport
	ctx       context.Context // of all requests
	cancel    context.CancelFunc
}

func newClient(w *sim.World, adminSecret string) *client {
	node := w.AddNode(sim.NodeConfig{Name: touristName, Addrs: cluster.Address(touristNetwork, 1)})
	node.Boot()
	return &client{world: w, node: node, adminSecret: adminSecret, links: map[string]*link{}}
}

// close ends all requests, and gives the agents time to notice that.
func (c *client) close() {
	c.node.Kill()
	time.Sleep(time.Second)
}

// linkTo returns the link to an agent's current process. It ends the requests to an earlier one: after a power failure or a
// change of address, nothing else would. It must run in the client's process.
func (c *client) linkTo(agent string) *link {
	const idleConnections = 32
	process := c.world.Node(agent).Starts()
	if old := c.links[agent]; old != nil {
		if old.process == process {
			return old
		}
		defer old.transport.CloseIdleConnections()
		defer old.cancel()
	}
	l := &link{process: process}
	l.transport = &http.Transport{DialContext: c.node.Stack().Dial, DisableCompression: true, MaxIdleConnsPerHost: idleConnections}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	c.links[agent] = l
	return l
}

// A request is an HTTP request.
type request struct {
	line    string // such as "GET /v1/kv/a"
	body    string
	secret  string // of its token
	timeout time.Duration
}

// A response has the status 0 if there was none. Its body then says why.
type response struct {
	status int
	header http.Header
	body   string
}

func (c *client) send(agent string, r request) response {
	got := response{body: "the tour has ended"}
	c.node.Do(func() {
		var err error
		if got, err = c.linkTo(agent).roundTrip(agent, r); err != nil {
			got.body = err.Error()
		}
	})
	return got
}

func (l *link) roundTrip(agent string, r request) (response, error) {
	ctx, cancel := context.WithTimeout(l.ctx, r.timeout)
	defer cancel()
	method, path, _ := strings.Cut(r.line, " ")
	sent, err := http.NewRequestWithContext(ctx, method, "http://"+httpAddress(agent)+path, strings.NewReader(r.body))
	if err != nil {
		return response{}, err
	}
	if r.secret != "" {
		sent.Header.Set("X-Consul-Token", r.secret)
	}
	got, err := l.transport.RoundTrip(sent)
	if err != nil {
		return response{}, err
	}
	defer got.Body.Close()
	body, err := io.ReadAll(got.Body)
	if err != nil {
		return response{}, err
	}
	return response{got.StatusCode, got.Header, strings.TrimSpace(string(body))}, nil
}

func httpAddress(agent string) string { return agent + ":8500" }

// String describes the response. The text completes "got".
func (r response) String() string {
	if r.status == 0 {
		return "no response: " + r.body
	}
	return fmt.Sprintf("status %d, %.200q", r.status, r.body)
}

// unless returns an error that describes the response, unless it is right.
func (r response) unless(right bool) error {
	if right {
		return nil
	}
	return fmt.Errorf("got %v", r)
}

func (r response) is(status int) error { return r.unless(r.status == status) }

func (r response) ok() error { return r.is(http.StatusOK) }

func (r response) has(text string) error {
	return r.unless(r.status == http.StatusOK && strings.Contains(r.body, text))
}

// equals returns an error that shows where the response begins to differ from a body.
func (r response) equals(body string) error {
	if r.status != http.StatusOK || r.body == body {
		return r.ok()
	}
	const leadIn = 30 // bytes before the difference
	same := 0
	for same < min(len(r.body), len(body)) && r.body[same] == body[same] {
		same++
	}
	from := max(same-leadIn, 0)
	return fmt.Errorf("got %.100q instead of %.100q", r.body[from:], body[from:])
}

func (r response) decode(into any) error {
	return r.unless(r.status == http.StatusOK && json.Unmarshal([]byte(r.body), into) == nil)
}

// lookUp returns the first record of a type that an agent's DNS server has for a name. It waits until the deadline.
func (c *client) lookUp(agent, name string, kind uint16, deadline time.Duration) (dns.RR, error) {
	var reply *dns.Msg
	err := errors.New("the tour has ended")
	c.node.Do(func() { reply, err = c.exchange(agent, new(dns.Msg).SetQuestion(name, kind), deadline-c.world.Now()) })
	if err != nil {
		return nil, err
	}
	for _, record := range reply.Answer {
		if record.Header().Rrtype == kind {
			return record, nil
		}
	}
	return nil, fmt.Errorf("got %s without an %s record for %s", dns.RcodeToString[reply.Rcode], dns.TypeToString[kind], name)
}

func (c *client) exchange(agent string, question *dns.Msg, timeout time.Duration) (*dns.Msg, error) {
	socket, err := c.node.Stack().Dial(context.Background(), "udp", agent+":8600")
	if err != nil {
		return nil, err
	}
	defer socket.Close()
	return ask(&dns.Conn{Conn: socket}, question, timeout)
}

// resendInterval is the time after which a DNS question is sent again.
const resendInterval = time.Second

// ask repeats a question until it has a reply or the timeout has passed, and waits for at least one interval. The reply to
// any copy counts, so a lost packet costs one interval, and a network that is slower than that costs nothing more.
func ask(conn *dns.Conn, question *dns.Msg, timeout time.Duration) (*dns.Msg, error) {
	for waited := resendInterval; ; waited += resendInterval {
		if err := conn.SetDeadline(time.Now().Add(resendInterval)); err != nil {
			return nil, err
		}
		if err := conn.WriteMsg(question); err != nil {
			return nil, err
		}
		reply, err := conn.ReadMsg()
		if !errors.Is(err, os.ErrDeadlineExceeded) || waited >= timeout {
			return reply, err
		}
	}
}
