package agent_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"tribune/impl/api"
)

// An aclExchange is a request to Consul 1.21.4 with its response.
type aclExchange struct {
	Name, Request, Token string
	Status               int
	Response             string // the body; in acl-matrix.jsonl, a substring of it
	Anonymous            int    // status without a token
	Filtered             bool   // whether the response to a token without permissions is marked as filtered
}

func readACLExchanges(t *testing.T, file string) (all []aclExchange) {
	data, err := os.ReadFile("testdata/" + file)
	if err != nil {
		t.Fatal(err)
	}
	for line := range bytes.Lines(data) {
		var e aclExchange
		if err := json.Unmarshal(line, &e); err != nil {
			t.Fatal(err)
		}
		all = append(all, e)
	}
	return all
}

// recordedIDs maps the random IDs of a recording to those of the test.
type recordedIDs map[string]string

var uuidPattern = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

func (ids recordedIDs) translate(s string) string {
	return uuidPattern.ReplaceAllStringFunc(s, func(id string) string { return cmp.Or(ids[id], id) })
}

// volatile matches what may differ from the recording: indexes, times, hashes, and the details of errors in rules.
var volatile = regexp.MustCompile(`(Index":|index: )\d+|(Time":"|Hash":")[^"]*|[0-9a-f]{32,}|` +
	`^(Failed to parse ACL rules|Invalid \w+ policy): .*`)

func TestRecordedACLExchanges(t *testing.T) {
	exchanges := readACLExchanges(t, "acl-exchanges.jsonl")
	withACLs(t, func(w *aclWorld) {
		s := w.server(1, `node_name = "sa" acl { tokens { initial_management = "" } }`)
		ids := recordedIDs{}
		var bootstrap api.ACLToken
		writeResetFile := func(index uint64) {
			if err := os.WriteFile("/var/tribune/acl-bootstrap-reset", fmt.Appendf(nil, "%d\r\n", index), 0o600); err != nil {
				w.Fatal(err)
			}
		}
		for _, e := range exchanges {
			switch e.Name {
			case "bootstrap-reset-wrong-index":
				writeResetFile(1)
			case "bootstrap-reset-right-index":
				writeResetFile(bootstrap.CreateIndex)
			case "acl-read-without-permission":
				s.expect(bootstrap.SecretID, fmt.Sprintf(`PUT /v1/acl/token {"AccessorID":%q,"SecretID":%q}`,
					uuidPattern.FindString(e.Response), e.Token), 200, "")
			}
			r := s.send(ids.translate(e.Token), ids.translate(e.Request))
			if e.Name == "bootstrap" {
				_ = json.Unmarshal([]byte(r.body), &bootstrap) // compared below
			}
			gotIDs := uuidPattern.FindAllString(r.body, -1)
			for i, id := range uuidPattern.FindAllString(e.Response, len(gotIDs)) {
				if ids[id] == "" && !strings.HasPrefix(id, "00000000") && !strings.Contains(e.Request, id) {
					ids[id] = gotIDs[i]
				}
			}
			got := volatile.ReplaceAllString(strings.TrimSpace(r.body), "$1$2$3")
			want := volatile.ReplaceAllString(ids.translate(e.Response), "$1$2$3")
			if r.status != e.Status || got != want {
				w.Errorf("%s: %s =\n%d %s\nwant\n%d %s", e.Name, e.Request, r.status, got, e.Status, want)
			}
		}
	})
}

// servedByAgent matches the requests whose token no server sees.
var servedByAgent = regexp.MustCompile(`^\w+ /(debug/|v1/(agent/|acl/|event/list|internal/acl/))`)

// TestRecordedDenials sends each request without a token, and with a token that has no permissions. A client agent
// without acl.enabled must respond alike, except to the requests that it serves itself.
func TestRecordedDenials(t *testing.T) {
	exchanges := readACLExchanges(t, "acl-matrix.jsonl")
	withACLs(t, func(w *aclWorld) {
		s := w.server(1, `node_name = "sa" enable_debug = true`)
		s.admin("PUT /v1/kv/app/a x")
		s.admin(`PUT /v1/agent/service/register {"Name":"web","Check":{"TTL":"1h","Status":"passing"}}`)
		s.admin("PUT /v1/event/fire/deploy")
		const query = `POST /v1/query {"Name":%q,"Token":%q,"Service":{"Service":"web"}}`
		ids := recordedIDs{
			"57dd9613-dafd-4da7-46f6-e91b1d15cc0e": s.admin("PUT /v1/session/create").ID,
			"1d8f0738-863f-f361-f628-b009a1ce396b": s.admin(query, "qn", "").ID,
			"410999df-35ef-68c4-08fd-0c50f1e52936": s.admin(query, "qtok", root).ID,
		}
		secret := s.admin("PUT /v1/acl/token {}").SecretID
		disabled := w.client(2, aclsDisabled)
		for _, e := range exchanges {
			line, agents := ids.translate(e.Request), []aclAgent{s}
			if !servedByAgent.MatchString(line) {
				agents = append(agents, disabled)
			}
			for _, a := range agents {
				name, want := a.agent.Config().NodeName, e.Response
				if strings.HasPrefix(line, "PUT /v1/session/create") { // on the agent's own node
					want = strings.ReplaceAll(want, `"sa"`, strconv.Quote(name))
				}
				if r := a.expect(secret, line, e.Status, want); r.filtered() != e.Filtered {
					w.Errorf("%s at %s: filtered = %v, want %v", line, name, r.filtered(), e.Filtered)
				}
				if a.expect(anonymous, line, e.Anonymous, want).filtered() {
					w.Errorf("%s at %s without a token: filtered = true, want false", line, name)
				}
			}
		}
	})
}
