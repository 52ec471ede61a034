package agent_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"tribune/impl/httpapi"
)

// A mark is a text that occurs in one object only, with the permissions that a token needs to see it.
type mark struct {
	text  string
	needs []string // such as "node:ext"
}

// plantMarks creates two of everything that reads filter. The agent of s is the node m1.
func plantMarks(s aclAgent) {
	const check = `"Notes":"note-%[1]s-%[2]s","Status":"warning"`
	s.admin(`PUT /v1/agent/check/register {"Name":"c","TTL":"1h",`+check+`}`, "m1", "node")
	s.admin(`PUT /v1/catalog/register {"Node":"%[1]s","Address":"10.1.1.1","Check":{"Name":"c",`+check+`}}`, "ext", "node")
	s.admin(`PUT /v1/coordinate/update {"Node":"ext","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1}}`)
	for i, name := range []string{"web", "db"} {
		const service = `"Tags":["tag-%[1]s-%[2]s"],"Address":"10.%[3]d.0.%[4]d"`
		s.admin(`PUT /v1/agent/service/register {"Name":"%[2]s",`+service+`,"Check":{"TTL":"1h",`+check+`}}`,
			"m1", name, 2, i+1)
		s.admin(`PUT /v1/catalog/register {"Node":"%[1]s","SkipNodeUpdate":true,"Service":{"Service":"%[2]s",`+service+
			`},"Check":{"Name":"%[2]s","ServiceID":"%[2]s",`+check+`}}`, "ext", name, 3, i+1)
		s.admin(`POST /v1/query {"Name":"query-%[1]s","Service":{"Service":"%[1]s"}}`, name)
		s.admin("PUT /v1/event/fire/event-%s", name)
	}
	for _, node := range []string{"m1", "ext"} {
		id := s.admin(`PUT /v1/session/create {"Name":"session-%[1]s","Node":"%[1]s","NodeChecks":[]}`, node).ID
		s.admin("PUT /v1/kv/key-%s?acquire=%s x", node, id)
	}
	time.Sleep(time.Minute) // until the coordinates are stored
}

// TestReadsHideExactlyWhatIsDenied checks the filters in the table of docs/reference/permissions.md. A token that lacks
// one permission must see all marks in a response except those that need it.
func TestReadsHideExactlyWhatIsDenied(t *testing.T) {
	m := func(text string, needs ...string) mark { return mark{text, needs} }
	instances := func(prefix, nodes, services string) (marks []mark) {
		for node := range strings.FieldsSeq(nodes) {
			for service := range strings.FieldsSeq(services) {
				marks = append(marks, m(prefix+"-"+node+"-"+service, "node:"+node, "service:"+service))
			}
		}
		return marks
	}
	allTags, webTags := instances("tag", "m1 ext", "web db"), instances("tag", "m1 ext", "web")
	nodes := []mark{m(`"m1"`, "node:m1"), m(`"ext"`, "node:ext")}
	nodeChecks := []mark{m("note-m1-node", "node:m1"), m("note-ext-node", "node:ext")}
	allChecks := slices.Concat(instances("note", "m1 ext", "web db"), nodeChecks)
	sessions := []mark{m("session-m1", "session:m1"), m("session-ext", "session:ext")}
	keys := []mark{m("key-m1", "key:key-m1"), m("key-ext", "key:key-ext")}
	webAddresses := []mark{m("10.2.0.1", "node:m1", "service:web"), m("10.3.0.1", "node:ext", "service:web")}
	lists := map[string][]mark{
		"/v1/catalog/nodes":                          nodes,
		"/v1/catalog/services":                       allTags,
		"/v1/catalog/services?cached":                allTags,
		"/v1/catalog/services?filter=ServicePort==0": allTags,
		"/v1/catalog/services?node-meta=rack:r1":     instances("tag", "m1", "web db"),
		"/v1/catalog/service/web":                    webTags,
		"/v1/catalog/node/ext":                       append(instances("tag", "ext", "web db"), nodes[1]),
		"/v1/catalog/node-services/ext":              append(instances("tag", "ext", "web db"), nodes[1]),
		"/v1/health/node/ext":                        append(instances("note", "ext", "web db"), nodeChecks[1]),
		"/v1/health/checks/web":                      instances("note", "m1 ext", "web"),
		"/v1/health/state/any":                       allChecks,
		"/v1/health/state/warning?effective":         allChecks,
		"/v1/health/service/web":                     webTags,
		"/v1/health/service/web?cached":              webTags,
		"/v1/health/overview/problems":               allChecks,
		"/v1/health/overview/services":               allTags,
		"/v1/health/overview/instances":              allTags,
		"/v1/health/overview/instances?node=ext":     instances("tag", "ext", "web db"),
		"/v1/health/overview/nodes":                  slices.Concat(nodes, nodeChecks),
		"/v1/health/overview/nodes?service=web":      {m(`"ext"`, "node:ext", "service:web")},
		"/v1/coordinate/nodes":                       nodes[1:],
		"/v1/session/list":                           sessions,
		"/v1/session/node/ext":                       sessions[1:],
		"/v1/session/overview":                       append(sessions, m("a2V5LW0x", "session:m1", "key:key-m1")), // base64
		"/v1/kv/?recurse":                            keys,
		"/v1/kv/?keys":                               keys,
		"/v1/query":                                  {m("query-web", "query:query-web"), m("query-db")},
		"/v1/query/query-web/execute":                webTags,
		"/v1/event/list":                             {m("event-web", "event:event-web"), m("event-db")},
		"/v1/agent/members":                          nodes[:1],
		"/v1/agent/services":                         {m("tag-m1-web", "service:web"), m("tag-m1-db", "service:db")},
		"/v1/agent/checks":                           {m("note-m1-web", "service:web"), m("note-m1-db", "service:db"), nodeChecks[0]},
	}
	// These respond with status 403 if the token may not read the object that they name.
	objects := map[string][]mark{
		"/v1/coordinate/node/ext":           {m(`"Coord"`, "node:ext")},
		"/v1/agent/health/service/id/web":   {m("note-m1-web", "service:web"), m("note-m1-node", "service:web", "node:m1")},
		"/v1/agent/health/service/name/web": {m("note-m1-web", "service:web"), m("note-m1-node", "service:web", "node:m1")},
	}
	questions := []struct {
		name  string
		qtype uint16
		marks []mark
	}{
		{"web.service.consul.", dns.TypeA, webAddresses},
		{"_web._tcp.consul.", dns.TypeSRV, webAddresses},
		{"query-web.query.consul.", dns.TypeA, webAddresses},
		{"ext.node.consul.", dns.TypeANY, []mark{m("10.1.1.1", "node:ext")}},
		{"1.1.1.10.in-addr.arpa.", dns.TypePTR, []mark{m("ext.node", "node:ext")}},
		{"1.0.3.10.in-addr.arpa.", dns.TypePTR, []mark{m("web.service", "node:ext", "service:web")}},
		{"consul.", dns.TypeNS, []mark{m("m1.node", "node:m1", "service:consul")}},
	}
	withACLs(t, func(w *aclWorld) {
		s := w.server(1, `node_meta { rack = "r1" } acl { tokens { agent = "`+root+`" } }`)
		plantMarks(s)
		for i, lacks := range strings.Fields(`node:none node:m1 node:ext service:web service:db service:consul
			session:m1 session:ext key:key-m1 query:query-web event:event-web`) {
			resource, name, _ := strings.Cut(lacks, ":")
			rules := fmt.Sprintf("%s %q { policy = \"deny\" }\n", resource, name)
			for r := range strings.FieldsSeq("node service session key query event") {
				rules += r + "_prefix \"\" { policy = \"read\" }\n"
			}
			secret := s.grant(fmt.Sprint("p", i), rules).SecretID
			check := func(request, response string, marks []mark) (hides bool) {
				for _, m := range marks {
					want := !slices.Contains(m.needs, lacks)
					if got := strings.Contains(response, m.text); got != want {
						w.Errorf("%s without read on %s: shows %s = %t, want %t", request, lacks, m.text, got, want)
					}
					hides = hides || !want
				}
				return hides
			}
			for path, marks := range lists {
				r := s.expect(secret, "GET "+path, http.StatusOK, "")
				if hides := check(path, r.body, marks); hides != r.filtered() && (hides || name == "none") {
					w.Errorf("%s without read on %s: marked as filtered = %t, want %t", path, lacks, r.filtered(), hides)
				}
			}
			for path, marks := range objects {
				check(path, s.send(secret, "GET "+path).body, marks)
			}
			s.admin(`PUT /v1/agent/token/dns {"Token":%q}`, secret)
			for _, q := range questions {
				check("DNS "+q.name, s.lookUp(q.name, q.qtype).String(), q.marks)
			}
		}
	})

	// A new read of the catalog or of sessions needs a row above.
	covered := []string{"/v1/catalog/datacenters", "/v1/session/info/"} // public; the same handler as /v1/session/list
	for path := range lists {
		covered = append(covered, path)
	}
	for _, route := range httpapi.Paths() {
		path, isRead := strings.CutPrefix(route, "GET ")
		area := strings.Split(route, "/")[2]
		if isRead && slices.Contains([]string{"catalog", "health", "session"}, area) &&
			!slices.ContainsFunc(covered, func(p string) bool { return strings.HasPrefix(p, path) }) {
			t.Errorf("%s has no row in this test", route)
		}
	}
}

// lookUp sends a question to the agent's DNS server.
func (s aclAgent) lookUp(name string, qtype uint16) *dns.Msg {
	s.Helper()
	s.labMachine.Enter()
	r, err := dns.Exchange(new(dns.Msg).SetQuestion(name, qtype), "127.0.0.1:8600")
	if err != nil {
		s.Fatalf("DNS query for %s: %v", name, err)
	}
	return r
}

func TestWhenResultsAreMarkedAsFiltered(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		s.admin(`PUT /v1/catalog/register {"Node":"ext","Address":"10.1.1.1","Service":{"Service":"web"},
			"Check":{"Name":"c","ServiceID":"web","Status":"critical"}}`)
		session := s.admin("PUT /v1/session/create").ID
		nameless := s.admin(`POST /v1/query {"Session":%q,"Service":{"Service":"web"}}`, session).ID
		token := s.grant("queries", `query_prefix "" { policy = "write" }`).SecretID
		for path, want := range map[string]bool{
			"/v1/health/service/web?passing":               true,
			"/v1/health/checks/web?filter=Status==passing": true,
			"/v1/health/service/web?tag=other":             false,
			"/v1/health/service/web?peer=other":            false,
			"/v1/query":                                    false,
			"/v1/query/" + nameless + "/execute":           false,
		} {
			if r := s.expect(token, "GET "+path, http.StatusOK, "[]"); r.filtered() != want {
				w.Errorf("GET %s: marked as filtered = %t, want %t", path, r.filtered(), want)
			}
		}
		s.admin(`PUT /v1/agent/service/register {"Name":"db"}`)
		s.admin("PUT /v1/agent/maintenance?enable=true")
		db := s.grant("db", `service "db" { policy = "read" }`).SecretID
		if r := s.expect(db, "GET /v1/agent/health/service/id/db", 503, `"Checks":[]`); !r.filtered() {
			w.Error("GET /v1/agent/health/service/id/db with a hidden node check: not marked as filtered, want it marked")
		}
		s.expect(token, "GET /v1/query/"+nameless, http.StatusOK, nameless)
		s.expectDenied(token, "GET /v1/query/"+nameless+"/explain", "'acl:write'")
		s.expect(root, "GET /v1/query/"+nameless+"/explain", http.StatusOK, nameless)
	})
}

// Rules are case-sensitive and the catalog is not, so a write that changes no service can hide or reveal one.
func TestRespelledNodeWakesListsOfServices(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s := w.server(1)
		s.admin(`PUT /v1/catalog/register {"Node":"ext","Address":"10.1.1.1","Service":{"Service":"web"}}`)
		const services, nodes = `service_prefix "" { policy = "read" } `, `node_prefix "" { policy = "read" } `
		for i, c := range []struct {
			rules, spelling string
			wakes, visible  bool
		}{
			{services + `node "ext" { policy = "read" }`, "EXT", true, false},
			{services + `node_prefix "e" { policy = "read" }`, "eXT", true, true},
			{services + nodes + `node "Ext" { policy = "deny" }`, "Ext", true, false},
			{services + nodes + `node "ext" { policy = "write" }`, "ext", false, true},
		} {
			secret := s.grant(fmt.Sprint("p", i), c.rules).SecretID
			time.Sleep(time.Minute) // until the agent's own node is up to date
			index := s.expect(secret, "GET /v1/catalog/services", 200, "").header.Get("X-Consul-Index")
			var wg sync.WaitGroup
			wg.Go(func() {
				time.Sleep(time.Second)
				s.admin(`PUT /v1/catalog/register {"Node":%q,"Address":"10.1.2.%d"}`, c.spelling, i+1)
			})
			start := time.Now()
			r := s.expect(secret, "GET /v1/catalog/services?wait=10s&index="+index, 200, "")
			woke := time.Since(start) < 10*time.Second
			if woke != c.wakes || strings.Contains(r.body, "web") != c.visible {
				w.Errorf("%s: after the node became %s, the query returned %s after %v; want it woken: %t, with web: %t",
					c.rules, c.spelling, r.body, time.Since(start), c.wakes, c.visible)
			}
			wg.Wait()
		}
	})
}
