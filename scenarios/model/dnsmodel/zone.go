// Package dnsmodel is the reference model of an agent's DNS server (Consul: "DNS"; docs/agent/services.md). It shares no
// code with the agent.
//
// Questions are about a zone: a few nodes, instances, checks and prepared queries with names and addresses of their
// own. Each is written once and never changed. So a repeated or late write does no harm, and whatever a server knows
// of a zone, however stale, is a prefix of its writes.
//
//   - zone.go: zones; settings.go: the settings and the token of the agent; recursor.go: its recursors.
//   - question.go: random questions; text.go: their text, and its meaning.
//   - answer.go: the possible responses to a question; check.go: their comparison with a response.
package dnsmodel

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
)

// The statuses of checks. A check in the catalog may also have any other.
const (
	passing  = "passing"
	warning  = "warning"
	critical = "critical"
)

// The following types have the JSON form of the HTTP API.
type (
	node struct {
		Node, Address             string
		TaggedAddresses, NodeMeta map[string]string
	}
	service struct {
		ID, Service, Address string
		Port                 int
		Ports                []port `json:",omitempty"`
		Tags                 []string
		TaggedAddresses      map[string]struct{ Address string }
		Weights              struct{ Passing, Warning int }
	}
	port struct {
		Name    string
		Port    int
		Default bool
	}
	check        struct{ CheckID, Name, ServiceID, Status string }
	registration struct {
		node
		Service *service `json:",omitempty"`
		Check   *check   `json:",omitempty"`
	}
	query struct {
		Name     string
		Template struct{ Type string }
		Service  struct {
			Service              string
			OnlyPassing          bool
			Tags, IgnoreCheckIDs []string
		}
		DNS struct{ TTL string }
	}
)

// A Write adds a query, a node, or an instance or a check of an existing node.
type Write struct {
	node    *node
	service *service
	check   *check
	query   *query
}

func (w Write) addsNode() bool { return w.node != nil && w.service == nil && w.check == nil }

// Request returns the HTTP request of a write.
func (w Write) Request() (method, path string, body []byte) {
	if w.query != nil {
		body, _ = json.Marshal(w.query) // all values are plain data
		return "POST", "/v1/query", body
	}
	body, _ = json.Marshal(registration{*w.node, w.service, w.check})
	return "PUT", "/v1/catalog/register", body
}

// A Zone is a sequence of writes, and the names and addresses that they may use.
type Zone struct {
	Writes []Write
	Nodes  []string

	id        string
	services  []string
	addresses []netip.Addr
	isHosted  bool    // half of its addresses are external host names
	trouble   Trouble // at the last question
}

// zoneID returns the part that the names of an agent's nth zone have in common.
func zoneID(agent, n int) string { return fmt.Sprintf("%d-%d", agent, n) }

// serviceNames returns the names of a zone's services. They have common prefixes, for rules and service_ttl.
func serviceNames(id string) []string { return []string{"zdb-" + id, "zdbx-" + id, "Zapi-" + id} }

func (z *Zone) queryName() string    { return "zq." + z.id }
func (z *Zone) templateName() string { return "zt-" + z.id + "-" }

func pick[T any](rng *rand.Rand, values ...T) T { return values[rng.IntN(len(values))] }

// NewZone returns the nth zone of the agent with a number below 256. The names of its nodes begin with prefix.
func NewZone(rng *rand.Rand, prefix string, agent, n int) *Zone {
	id := zoneID(agent, n)
	z := &Zone{id: id, services: serviceNames(id), isHosted: rng.IntN(3) == 0}
	for _, suffix := range []string{"a", "B", "c.d", "e+f"} { // the last is no host name
		z.Nodes = append(z.Nodes, prefix+"-"+id+"-"+suffix)
	}
	for i := range byte(6) {
		z.addresses = append(z.addresses, netip.AddrFrom4([4]byte{byte(100 + n>>8), byte(agent), byte(n), i + 1}),
			netip.AddrFrom16([16]byte{0x20, 0x01, 0x0d, 0xb8, 0xd, byte(agent), byte(n >> 8), byte(n), 15: i + 1}))
	}
	var nodes []*node
	for _, name := range z.Nodes {
		nodes = append(nodes, z.newNode(rng, name))
		z.Writes = append(z.Writes, Write{node: nodes[len(nodes)-1]})
	}
	var checks []Write
	for i := range 5 + rng.IntN(6) {
		w := Write{node: pick(rng, nodes...), service: z.newService(rng, fmt.Sprint("i", i))}
		z.Writes = append(z.Writes, w)
		if rng.IntN(2) == 0 {
			checks = append(checks, Write{node: w.node, check: newCheck(rng, i, pick(rng, "", w.service.ID, w.service.ID))})
		}
	}
	z.Writes = append(z.Writes, Write{query: z.newQuery(rng, false)}, Write{query: z.newQuery(rng, true)})
	z.Writes = append(z.Writes, checks...)
	return z
}

// ip returns an IPv4 address of the zone if family is 0, and an IPv6 address if it is 1.
func (z *Zone) ip(rng *rand.Rand, family int) string {
	return z.addresses[2*rng.IntN(len(z.addresses)/2)+family].String()
}

// address returns an IP address or a host name. Host names of nodes may form chains and loops, but no chain is long
// enough to reach an agent's limit.
func (z *Zone) address(rng *rand.Rand) string {
	if z.isHosted && rng.IntN(2) == 0 {
		return pick(rng, externalHost, externalHost, missingHost)
	}
	v4, v6 := z.ip(rng, 0), z.ip(rng, 1)
	return pick(rng, v4, v4, v4, v4, v6, v6, pick(rng, externalHost, missingHost), pick(rng, z.Nodes[:3]...)+nodeSuffix)
}

// nodeSuffix makes a host name of a node's name. Every agent has the domain consul.
const nodeSuffix = ".node.consul."

func (z *Zone) tagged(rng *rand.Rand) map[string]string {
	all := map[string]string{}
	for i, name := range []string{"lan_ipv4", "lan_ipv6", "wan_ipv4"} {
		if rng.IntN(5) == 0 {
			all[name] = z.ip(rng, i%2)
		}
	}
	return all
}

func (z *Zone) newNode(rng *rand.Rand, name string) *node {
	meta := map[string]string{}
	for range rng.IntN(3) {
		meta[pick(rng, "env", "Rack", "rfc1035-a")] = pick(rng, "x", "", "a=`b`", `c:\d`, strings.Repeat("long", 70))
	}
	return &node{name, z.address(rng), z.tagged(rng), meta}
}

func (z *Zone) newService(rng *rand.Rand, id string) *service {
	s := &service{
		ID: id, Service: pick(rng, z.services[0], z.services[0], pick(rng, z.services...)),
		Address: pick(rng, "", z.address(rng), z.address(rng)), Port: pick(rng, 80, 81, 65535),
		TaggedAddresses: map[string]struct{ Address string }{},
	}
	if rng.IntN(2) == 0 {
		s.Port = pick(rng, 0, 0, s.Port)
		s.Ports = pick(rng, []port{{"Admin", 9000, false}, {"http", 8080, true}}, []port{{"http", 80, true}}, []port{{"admin", 81, false}})
	}
	for _, tag := range []string{"a", "B", "a.b", "udp"} {
		if rng.IntN(2) == 0 {
			s.Tags = append(s.Tags, tag)
		}
	}
	for name, address := range z.tagged(rng) {
		s.TaggedAddresses[name] = struct{ Address string }{address}
	}
	s.Weights.Passing, s.Weights.Warning = pick(rng, 1, 5, 65535), pick(rng, 0, 2)
	return s
}

func checkID(n int) string { return fmt.Sprint("c", n) }

func newCheck(rng *rand.Rand, n int, serviceID string) *check {
	return &check{checkID(n), "check", serviceID, pick(rng, passing, warning, warning, critical, critical, "unknown")}
}

// newQuery returns a query for the first service, or a template for the service whose name follows the template's.
func (z *Zone) newQuery(rng *rand.Rand, template bool) *query {
	q := &query{Name: z.queryName()}
	q.Service.Service = z.services[0]
	if template {
		q.Name, q.Template.Type, q.Service.Service = z.templateName(), "name_prefix_match", "${name.suffix}"
	}
	q.Service.OnlyPassing = rng.IntN(3) == 0
	q.Service.Tags = pick(rng, nil, nil, []string{"b"}, []string{"!A"}, []string{"a", "!udp"})
	for n := range 5 * rng.IntN(3) {
		q.Service.IgnoreCheckIDs = append(q.Service.IgnoreCheckIDs, checkID(n))
	}
	q.DNS.TTL = pick(rng, "", "", "0s", "9s")
	return q
}
