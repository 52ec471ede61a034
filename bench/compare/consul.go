//go:build linux

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/miekg/dns"
)

// consul is Consul, or Tribune, which takes the same command line and requests.
type consul struct {
	label      string
	program    string
	protection *protection // nil: no ACLs or encryption
	join       *server     // if set, the processes are client agents of this server, with plain HTTP

	defaultTiming bool // raft has its default timeouts, and not the shortest
	defaultMesh   bool // the release starts a service mesh unless told otherwise
}

// Indexes into server.ports.
const (
	portHTTP = iota
	portDNS
	portServer
	portGossip
)

func (c consul) name() string { return c.label }

func openTribune(ctx context.Context, name, path string) (system, string, error) {
	lines, err := outputLines(ctx, path, "version")
	return consul{label: name, program: path}, lines[0], err
}

func openConsul(ctx context.Context, name, path string) (system, string, error) {
	lines, err := outputLines(ctx, path, "version")
	if err != nil {
		return nil, "", err
	}
	// Under the name consul, Tribune prints a version of Consul first, and then its own.
	namesTribune := func(line string) bool { return strings.HasPrefix(line, "Tribune v") }
	if slices.ContainsFunc(lines, namesTribune) {
		return nil, "", fmt.Errorf("the program %s is Tribune", path)
	}
	var major, minor int
	if _, err := fmt.Sscanf(lines[0], "Consul v%d.%d", &major, &minor); err != nil {
		return nil, "", fmt.Errorf("parse the version %q of %s: %w", lines[0], path, err)
	}
	defaultMesh := slices.Compare([]int{major, minor}, []int{1, 14}) >= 0
	return consul{label: name, program: path, defaultMesh: defaultMesh}, lines[0], nil
}

func (c consul) command(cluster []server, i int) []string {
	s := cluster[i]
	port := func(n int) string { return strconv.Itoa(int(s.ports[n])) }
	args := []string{
		c.program, "agent", "-data-dir", s.dir, "-bind", s.ip.String(), "-client", s.ip.String(),
		"-dns-port", port(portDNS),
		"-server-port", port(portServer), "-serf-lan-port", port(portGossip),
		"-retry-join", cmp.Or(c.join, &cluster[0]).addr(portGossip), "-retry-interval", "1s", "-log-level", "warn",
		// No update check, WAN gossip or plaintext gRPC.
		"-hcl", "disable_update_check = true ports { serf_wan = -1 grpc = -1 }",
		// Above the 10,000 watchers of one server. A current Consul starts only if this is below the limit of open files.
		"-hcl", "limits { http_max_conns_per_client = 11000 }",
	}
	if c.defaultMesh {
		// The load needs no mesh, so Consul should neither pay for one nor open its fixed port. Older releases reject
		// these keys. Streaming is on by default, and uses the server port.
		args = append(args, "-hcl", "connect { enabled = false } peering { enabled = false } ports { grpc_tls = -1 }")
	}
	if !c.defaultTiming {
		args = append(args, "-hcl", "performance { raft_multiplier = 1 }") // as recommended for production
	}
	if c.join == nil {
		args = append(args, "-node", s.name, "-server", "-bootstrap-expect", strconv.Itoa(len(cluster)))
	} else {
		args = append(args, "-node", fmt.Sprint("agent-", i), "-hcl", "leave_on_terminate = false")
	}
	if s.compact {
		// With a higher threshold, a snapshot during the replay of the log could be the last one.
		args = append(args, "-hcl",
			`raft_snapshot_threshold = 1 raft_snapshot_interval = "200ms"`)
	}
	if c.protection != nil {
		args = append(args, "-hcl", c.protection.config)
	}
	if c.protection == nil || c.join != nil {
		return append(args, "-http-port", port(portHTTP))
	}
	return append(args, "-hcl", "ports { http = -1 https = "+port(portHTTP)+" }")
}

func (c consul) connect(srv server) (client, error) {
	udp, err := dns.Dial("udp", srv.addr(portDNS))
	if err != nil {
		return client{}, err
	}
	h := &httpClient{base: "http://" + srv.addr(portHTTP), transport: &http.Transport{}}
	setUp := func(context.Context, int) error { return nil }
	switch {
	case c.protection != nil && c.join != nil:
		h.token = clientSecret
	case c.protection != nil:
		h = c.protection.client(srv, clientSecret)
		setUp = func(ctx context.Context, _ int) error { return c.protection.createToken(ctx, srv) }
	}
	key := func(n int) string { return fmt.Sprintf("/v1/kv/key-%d", n%keys) }
	read := func(mode string) request {
		return func(ctx context.Context, n int) error {
			response, err := h.do(ctx, http.MethodGet, key(n)+mode, nil)
			if err == nil && len(response) < valueSize {
				err = fmt.Errorf("short response: %s", response)
			}
			return err
		}
	}
	put := func(path func(int) string, body func(int) object) request {
		return func(ctx context.Context, n int) error {
			_, err := h.put(ctx, path(n), body(n))
			return err
		}
	}
	var backup []byte
	return client{
		requests: map[operation]request{
			preparation: setUp,
			leadership: func(ctx context.Context, _ int) error {
				leader, err := h.do(ctx, http.MethodGet, "/v1/status/leader", nil)
				if err == nil && !bytes.Contains(leader, []byte(srv.addr(portServer))) {
					err = fmt.Errorf("the leader is %s", leader)
				}
				return err
			},
			clusterHealth: func(ctx context.Context, _ int) error {
				operator := &httpClient{base: h.base, token: managementSecret, transport: h.transport}
				_, err := operator.do(ctx, http.MethodGet, "/v1/operator/autopilot/health", nil)
				return err
			},
			kvWrite: func(ctx context.Context, n int) error {
				_, err := h.do(ctx, http.MethodPut, key(n), value(n))
				return err
			},
			kvRead:        read(""),
			kvStale:       read("?stale"),
			kvConsistent:  read("?consistent"),
			serviceQuery:  func(ctx context.Context, n int) error { return h.queryHealthy(ctx, n%services, instances) },
			dnsQuery:      dnsRequest(udp, services),
			registration:  put(func(int) string { return "/v1/catalog/register" }, catalogEntry),
			agentRegister: put(func(int) string { return "/v1/agent/service/register" }, agentEntry),

			largeQuery: func(ctx context.Context, _ int) error { return h.queryHealthy(ctx, largeService, largeInstances) },
			largeRegistration: put(func(int) string { return "/v1/catalog/register" }, func(n int) object {
				return instanceEntry(largeService, n, instancePort(0), passingOutput)
			}),
			lockCycle:  (&locker{httpClient: h}).cycle,
			forwarding: h.checkFollower,

			bulkWrite: h.writeBatch,
			bulkRead: func(ctx context.Context, n int) error {
				_, err := h.do(ctx, http.MethodGet, "/v1/kv/"+bulkKey((n+1)*batchSize-1)+"?consistent", nil)
				return err
			},
			compaction: h.checkCompacted,
			saveBackup: func(ctx context.Context, _ int) error {
				response, err := h.do(ctx, http.MethodGet, "/v1/snapshot", nil)
				backup = bytes.Clone(response)
				return err
			},
			restoreBackup: func(ctx context.Context, _ int) error {
				_, err := h.do(ctx, http.MethodPut, "/v1/snapshot", backup)
				return err
			},
		},
		close: func() error {
			h.transport.CloseIdleConnections()
			return udp.Close()
		},
	}, nil
}

// object is a JSON object. It replaces the types of Consul's Go client, which have fields that old servers reject.
type object map[string]any

// catalogEntry returns the request body that registers an instance with a passing check. The request number n
// selects the instance and its port.
func catalogEntry(n int) object {
	return instanceEntry(n/instances%services, n%instances, instancePort(n), passingOutput)
}

const passingOutput = "HTTP GET: 200 OK"

func instanceEntry(serviceNumber, node, port int, output string) object {
	service := fmt.Sprintf("service-%d", serviceNumber)
	return object{
		"Node":    fmt.Sprintf("node-%d", node),
		"Address": fmt.Sprintf("10.0.%d.%d", node/250, node%250+1),
		"Service": object{
			"ID": service, "Service": service, "Port": port,
			"Tags": []string{"v1", "primary"}, "Meta": object{"version": "1.2.3"},
		},
		"Check": object{
			"CheckID": service, "Name": "HTTP", "Status": "passing", "Output": output, "ServiceID": service,
		},
	}
}

// agentEntry returns the request body that registers one of a hundred services with an agent. The port
// changes every hundred requests, since an agent need not write an unchanged service to the catalog.
func agentEntry(n int) object {
	return object{
		"ID": fmt.Sprintf("own-%d", n%100), "Name": "own", "Port": 1024 + n/100%60000, "Tags": []string{"v1"},
		"Check": object{"TTL": "10m", "Status": "passing"},
	}
}

// instancePort returns the port for registration number n. It changes each time all instances have been registered.
func instancePort(n int) int { return 1024 + n/(services*instances)%60000 }

// httpClient sends requests over one connection. It does not decode the response bodies, which would take
// processor time from the servers.
type httpClient struct {
	base      string
	token     string // ACL token, if any
	transport *http.Transport
	response  bytes.Buffer
	header    http.Header // of the last successful response
}

// index returns that of the last successful response.
func (h *httpClient) index() string { return h.header.Get("X-Consul-Index") }

// put is like do, for a PUT of a JSON object.
func (h *httpClient) put(ctx context.Context, path string, body object) ([]byte, error) {
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	return h.do(ctx, http.MethodPut, path, text)
}

// do sends a request and returns the response body, which is valid until the next request.
func (h *httpClient) do(ctx context.Context, method, path string, body []byte) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, h.base+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if h.token != "" {
		r.Header.Set("X-Consul-Token", h.token)
	}
	response, err := h.transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	h.response.Reset()
	if _, err := h.response.ReadFrom(response.Body); err != nil {
		return nil, err
	}
	switch response.StatusCode {
	case http.StatusOK:
		h.header = response.Header
		return h.response.Bytes(), nil
	case http.StatusBadRequest, http.StatusMethodNotAllowed, http.StatusRequestEntityTooLarge:
		return nil, fmt.Errorf("%s %s: %w: %s: %s", method, path, errPermanent, response.Status, h.response.Bytes())
	}
	return nil, fmt.Errorf("%s %s: %s: %s", method, path, response.Status, h.response.Bytes())
}

// queryHealthy queries the passing instances of the service with the given number.
func (h *httpClient) queryHealthy(ctx context.Context, service, want int) error {
	response, err := h.do(ctx, http.MethodGet, fmt.Sprintf("/v1/health/service/service-%d?passing", service), nil)
	if found := bytes.Count(response, []byte(`"Checks":`)); err == nil && found != want {
		err = fmt.Errorf("got %d instances, want %d", found, want)
	}
	return err
}

func bulkKey(n int) string { return fmt.Sprintf("bulk/%d/key-%d", n%100, n) }

// writeBatch writes batch n of the bulk keys.
func (h *httpClient) writeBatch(ctx context.Context, n int) error {
	var ops []object
	for i := n * batchSize; i < (n+1)*batchSize; i++ {
		ops = append(ops, object{"KV": object{"Verb": "set", "Key": bulkKey(i), "Value": value(i)}})
	}
	text, err := json.Marshal(ops)
	if err == nil {
		_, err = h.do(ctx, http.MethodPut, "/v1/txn", text)
	}
	return err
}

// checkCompacted returns an error unless the server's last raft snapshot covers at least the given number of entries.
func (h *httpClient) checkCompacted(ctx context.Context, entries int) error {
	response, err := h.do(ctx, http.MethodGet, "/v1/agent/self", nil)
	if err != nil {
		return err
	}
	var self struct {
		Stats struct {
			Raft struct {
				Snapshot int `json:"last_snapshot_index,string"`
				Log      int `json:"last_log_index,string"`
			}
		}
	}
	if err := json.Unmarshal(response, &self); err != nil {
		return err
	}
	switch raft := self.Stats.Raft; {
	case raft.Snapshot >= entries:
		return nil
	case raft.Log < entries:
		return fmt.Errorf("%w: the log ends at index %d, want at least %d", errPermanent, raft.Log, entries)
	default:
		return fmt.Errorf("the last snapshot has index %d, want at least %d", raft.Snapshot, entries)
	}
}

// dnsRequest returns a request that queries the instances of one of the services by DNS.
func dnsRequest(udp *dns.Conn, services int) request {
	c := dns.Client{UDPSize: dns.DefaultMsgSize}
	return func(ctx context.Context, n int) error {
		name := fmt.Sprintf("service-%d.service.consul.", n%services)
		q := new(dns.Msg).SetQuestion(name, dns.TypeSRV).SetEdns0(dns.DefaultMsgSize, false)
		response, _, err := c.ExchangeWithConnContext(ctx, q, udp)
		if err == nil && len(response.Answer) != instances {
			err = fmt.Errorf("got %d records, want %d", len(response.Answer), instances)
		}
		return err
	}
}
