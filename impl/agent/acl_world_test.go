package agent_test

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/impl/agent"
	"tribune/impl/config"
)

const (
	root          = "11111111-1111-4111-8111-111111111111" // the initial management token
	anonymous     = ""
	unknownSecret = "99999999-9999-4999-8999-999999999999"
)

// aclWorld starts agents whose ACLs deny by default.
type aclWorld struct {
	world
	started  []*agent.Agent
	warnings map[*agent.Agent]*agentLog
}

func withACLs(t *testing.T, f func(w *aclWorld)) {
	inWorld(t, func(w world) {
		aw := &aclWorld{world: w, warnings: map[*agent.Agent]*agentLog{}}
		defer func() {
			for _, a := range aw.started {
				w.close(a)
			}
		}()
		f(aw)
	})
}

// aclAgent is an agent of an aclWorld, and its machine.
type aclAgent struct {
	machine
	agent *agent.Agent
}

// agentLog collects the lines that an agent logs.
type agentLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *agentLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// count returns how often the log has a text.
func (l *agentLog) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), text)
}

// server starts an agent on machine i, with further settings in HCL. It is a server unless they say
// otherwise.
func (w *aclWorld) server(i int, settings ...string) aclAgent {
	w.Helper()
	m := w.machine(i)
	log := &agentLog{}
	c := m.config(func(c *config.Config) {
		c.ACL.Enabled, c.ACL.DefaultPolicy, c.ACL.Tokens.InitialManagement = true, "deny", root
		for _, s := range settings {
			if err := c.Merge([]byte(s), false); err != nil {
				w.Fatal(err)
			}
		}
	})
	a, err := m.tryStartWith(c, slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	if err != nil {
		w.Fatal(err)
	}
	w.started = append(w.started, a)
	time.Sleep(5 * time.Second) // for the agent to join and the servers to elect a leader
	w.warnings[a] = log
	return aclAgent{m, a}
}

const joinServer1 = `bootstrap_expect = 0 retry_join = ["10.0.0.1"]`

// client starts a client agent on machine i that joins the server on machine 1.
func (w *aclWorld) client(i int, settings ...string) aclAgent {
	w.Helper()
	return w.server(i, append(settings, joinServer1, "server = false")...)
}

type aclResponse struct {
	status int
	body   string
	header http.Header
}

func (r aclResponse) filtered() bool {
	return r.header.Get("X-Consul-Results-Filtered-By-ACLs") == "true"
}

// send sends a request of the form "METHOD PATH [BODY]".
func (s aclAgent) send(secret, line string) aclResponse {
	parts := append(strings.SplitN(line, " ", 3), "")
	r, err := http.NewRequest(parts[0], "http://"+s.agent.HTTPAddr()+parts[1], strings.NewReader(parts[2]))
	if err != nil {
		return aclResponse{body: err.Error()}
	}
	r.Header.Set("X-Consul-Token", secret)
	c := http.Client{Timeout: time.Hour, Transport: &http.Transport{DialContext: s.Network().Dial, DisableKeepAlives: true}}
	resp, err := c.Do(r)
	if err != nil {
		return aclResponse{body: err.Error()}
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return aclResponse{body: err.Error()}
	}
	return aclResponse{resp.StatusCode, string(body), resp.Header}
}

// expect sends a request, and checks the status and a substring of the body.
func (s aclAgent) expect(secret, line string, status int, substring string) aclResponse {
	s.Helper()
	r := s.send(secret, line)
	if r.status != status || !strings.Contains(r.body, substring) {
		s.Errorf("%.200s with token %q = %d %.400q, want %d with %q", line, secret, r.status, r.body, status, substring)
	}
	return r
}

// expectDenied checks that a request is denied for lack of a permission, such as `'key:read' on "a"`.
func (s aclAgent) expectDenied(secret, line, permission string) {
	s.Helper()
	s.expect(secret, line, http.StatusForbidden, "lacks permission "+permission)
}

// createdIDs holds the IDs of a new object.
type createdIDs struct{ ID, AccessorID, SecretID string }

// admin sends a request with the management token, checks for status 200, and returns the IDs in the response.
func (s aclAgent) admin(format string, args ...any) (ids createdIDs) {
	s.Helper()
	r := s.expect(root, fmt.Sprintf(format, args...), http.StatusOK, "")
	_ = json.Unmarshal([]byte(r.body), &ids) // not every response is an object
	return ids
}

// grant creates a policy and a token with it. The result's ID is the policy's.
func (s aclAgent) grant(name, rules string) createdIDs {
	s.Helper()
	policy := s.admin(`PUT /v1/acl/policy {"Name":%q,"Rules":%q}`, name, rules)
	token := s.admin(`PUT /v1/acl/token {"Policies":[{"Name":%q}]}`, name)
	token.ID = policy.ID
	return token
}
