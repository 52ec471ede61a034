package fsm_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/fsm"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/session"
)

const (
	idX = "00000000-0000-0000-0000-00000000000a"
	idY = "00000000-0000-0000-0000-00000000000b"
)

// node returns a registration of the node n1.
func node(change func(*api.RegisterRequest)) api.RegisterRequest {
	r := api.RegisterRequest{Node: "n1", Address: "10.0.0.1"}
	if change != nil {
		change(&r)
	}
	return r
}

func withID(id string) api.RegisterRequest { return node(func(r *api.RegisterRequest) { r.ID = id }) }

func withService(s api.NodeService) api.RegisterRequest {
	return node(func(r *api.RegisterRequest) { r.Service = &s })
}

func withChecks(checks ...api.HealthCheck) api.RegisterRequest {
	return node(func(r *api.RegisterRequest) { r.Checks = checks })
}

func passing(id string) api.HealthCheck {
	return api.HealthCheck{CheckID: id, Status: api.HealthPassing}
}

// following returns a critical check that follows the sessions with a name.
func following(id, sessionName string) api.HealthCheck {
	return api.HealthCheck{CheckID: id, Type: api.CheckTypeSession,
		Definition: api.HealthCheckDefinition{SessionName: sessionName}}
}

// newSession returns the request for a session of n1 whose name is its ID.
func newSession(id string, checks ...string) api.SessionApplyRequest {
	return api.SessionApplyRequest{Op: api.SessionCreate,
		Session: api.Session{ID: id, Name: id, Node: "n1", NodeChecks: checks}}
}

func destroy(id string) api.SessionApplyRequest {
	return api.SessionApplyRequest{Op: api.SessionDestroy, Session: api.Session{ID: id}}
}

// byToken is a request of a token with the given rules.
type byToken struct {
	rules   string
	request any
}

// play applies requests, and returns the error of the last one, or "".
func (m *machine) play(requests ...any) (lastErr string) {
	m.t.Helper()
	for _, r := range requests {
		lastErr = ""
		switch response := m.apply(m.commandOf(r)).(type) {
		case error:
			lastErr = response.Error()
		case api.TxnResponse:
			for _, e := range response.Errors {
				lastErr += e.What
			}
		}
	}
	return lastErr
}

func (m *machine) commandOf(request any) (fsm.Type, any) {
	switch r := request.(type) {
	case api.RegisterRequest:
		return fsm.RegisterType, r
	case api.DeregisterRequest:
		return fsm.DeregisterType, r
	case api.SessionApplyRequest:
		return fsm.SessionType, r
	case api.TxnOp:
		return fsm.TxnType, api.TxnRequest{Ops: []api.TxnOp{r}}
	}
	r := request.(byToken)
	m.must(fsm.ACLBatchType, aclstate.Batch{
		Policies: []api.ACLPolicy{{ID: "p", Name: "p", Rules: r.rules}},
		Tokens:   []api.ACLToken{{AccessorID: "t", SecretID: "s", ACLGrants: api.ACLGrants{Policies: []api.ACLLink{{ID: "p"}}}}},
	})
	command, err := m.Encode(m.commandOf(r.request))
	if err != nil {
		m.t.Fatal(err)
	}
	return fsm.GuardedType, fsm.Guarded{Accessor: "t", CreateIndex: m.index, Command: command}
}

func (m *machine) state() *fsm.State {
	m.t.Helper()
	s, err := fsm.Export(m.Store().Read())
	if err != nil {
		m.t.Fatal(err)
	}
	return s
}

// The views describe a part of the state after a request that returned an error text.

func nodesView(s *fsm.State, _ string) string {
	var parts []string
	for _, n := range s.Catalog.Nodes {
		parts = append(parts, strings.TrimSpace(n.Node+" "+strings.TrimLeft(n.ID, "0-")))
	}
	return strings.Join(parts, ", ")
}

func sessionsView(s *fsm.State, _ string) string {
	var parts []string
	for _, s := range s.Sessions.Sessions {
		parts = append(parts, s.ID)
	}
	return strings.Join(parts, " ")
}

func checksView(s *fsm.State, _ string) string {
	var parts []string
	for _, c := range s.Catalog.Checks {
		parts = append(parts, strings.TrimSpace(c.Status+" "+c.Output))
	}
	return strings.Join(parts, ", ")
}

func modifiedView(s *fsm.State, _ string) string {
	modified := s.Catalog.Nodes[0].ModifyIndex > s.Catalog.Nodes[0].CreateIndex
	for _, v := range s.Catalog.Services {
		modified = modified || v.ModifyIndex > v.CreateIndex
	}
	return fmt.Sprint("modified ", modified)
}

func errorView(_ *fsm.State, err string) string {
	if strings.Contains(err, "Permission denied") {
		return "denied"
	}
	return err
}

// TestWriteRules plays requests before and after the write rules of release 0.2.0 are enabled. A machine that restarts
// from a snapshot before the last request must reach the same state.
func TestWriteRules(t *testing.T) {
	web := api.NodeService{ID: "web1", Service: "web"}
	asGiven := newSession("s", "c1", "c2")
	asGiven.Session.LockDelay = time.Minute
	asGiven.AsGiven = &api.SessionAsGiven{NodeChecks: []string{"c1"}, Checks: []string{"c2"}, LockDelay: 2 * time.Minute}
	lock := api.TxnOp{KV: &api.TxnKVOp{Verb: api.TxnLock, Key: "k", Session: "s"}}
	deleteWeb := api.TxnOp{Service: &api.TxnServiceOp{Verb: api.TxnDelete, Node: "n1", Service: web}}
	notExists := api.TxnOp{KV: &api.TxnKVOp{Verb: api.TxnCheckNotExists, Key: "k"}}
	const mayWriteWeb = `service "web" { policy = "write" }`
	const reserved = `failed inserting node: Error while renaming Node ID: "` + idY + `": Node name n1 is reserved by node ` +
		idX + " with name n1 (10.0.0.1)"

	for _, c := range []struct {
		name          string
		requests      []any
		view          func(*fsm.State, string) string
		before, after string
	}{
		{"registration without the ID", []any{withID(idX), node(nil)}, nodesView, "n1 a", "n1"},
		{"removed ID given to another node",
			[]any{withID(idX), node(nil), node(func(r *api.RegisterRequest) { r.Node, r.ID = "n2", idX })},
			nodesView, "n2 a", "n1, n2 a"},
		{"transaction without the ID",
			[]any{withID(idX), api.TxnOp{Node: &api.TxnNodeOp{Verb: api.TxnSet, Node: api.Node{Node: "n1", Address: "10.0.0.1"}}}},
			nodesView, "n1 a", "n1"},
		{"service token removes the ID", []any{withID(idX), byToken{mayWriteWeb, withService(web)}}, errorView, "", "denied"},
		{"renamed to the name of another node",
			[]any{withID(idX), node(func(r *api.RegisterRequest) { r.Node = "n2" }),
				node(func(r *api.RegisterRequest) { r.Node, r.ID = "n2", idX })},
			func(s *fsm.State, _ string) string {
				return fmt.Sprint("age ", s.Catalog.Nodes[0].ModifyIndex-s.Catalog.Nodes[0].CreateIndex)
			}, "age 1", "age 2"},
		{"other spelling", []any{node(nil), node(func(r *api.RegisterRequest) { r.Node = "N1" })}, nodesView, "N1", "n1"},
		{"other spelling by an agent",
			[]any{node(nil), node(func(r *api.RegisterRequest) { r.Node, r.Replace = "N1", true })}, nodesView, "N1", "N1"},
		{"other spelling by a token for that spelling",
			[]any{node(func(r *api.RegisterRequest) { r.Address = "" }), byToken{`node "N1" { policy = "write" }`,
				api.TxnOp{Node: &api.TxnNodeOp{Verb: api.TxnSet, Node: api.Node{Node: "N1", Address: "10.0.0.2"}}}}},
			errorView, "denied", "denied"},
		{"other ID for a live node",
			[]any{withChecks(passing(api.SerfCheckID)), withID(idX), withID(idY)}, errorView, reserved, reserved},
		{"other ID with SkipNodeUpdate", []any{withChecks(passing(api.SerfCheckID)), withID(idX),
			node(func(r *api.RegisterRequest) { r.ID, r.SkipNodeUpdate = idY, true })}, errorView, reserved, ""},
		{"empty node metadata", []any{node(nil), node(func(r *api.RegisterRequest) { r.NodeMeta = map[string]string{} })},
			modifiedView, "modified false", "modified true"},
		{"empty tags", []any{withService(web), withService(api.NodeService{ID: "web1", Service: "web", Tags: []string{}})},
			modifiedView, "modified false", "modified true"},
		{"empty fields twice", func() []any {
			r := withService(api.NodeService{Service: "web", Tags: []string{}, Meta: map[string]string{},
				TaggedAddresses: map[string]api.ServiceAddress{}})
			r.NodeMeta, r.TaggedAddresses = map[string]string{}, map[string]string{}
			return []any{r, r}
		}(), modifiedView, "modified false", "modified false"},
		{"check of an unknown service", []any{withChecks(api.HealthCheck{CheckID: "c", ServiceID: "x"})},
			errorView, string(catalog.ErrNoService), "Unknown service ID 'x' for check ID 'c'"},
		{"agent's check of an unknown service",
			[]any{node(func(r *api.RegisterRequest) {
				r.Replace, r.Check = true, &api.HealthCheck{CheckID: "c", ServiceID: "x"}
			})},
			errorView, string(catalog.ErrNoService), string(catalog.ErrNoService)},

		{"check critical for a moment", []any{withChecks(passing("c"), passing("d")), newSession("a", "C"), newSession("b", "d"),
			withChecks(api.HealthCheck{CheckID: "c"}, passing("c"))}, sessionsView, "a b", "b"},
		{"check removed with its service", []any{withService(web),
			withChecks(api.HealthCheck{CheckID: "c", ServiceID: "web1", Status: api.HealthPassing}),
			newSession("a", "c"), newSession("b"), deleteWeb}, sessionsView, "b", "b"},
		{"node removed", []any{node(nil), newSession("a"), api.DeregisterRequest{Node: "N1"}}, sessionsView, "", ""},
		{"node renamed", []any{withID(idX), newSession("a"), node(func(r *api.RegisterRequest) { r.Node, r.ID = "n2", idX })},
			sessionsView, "", ""},
		{"session as given", []any{withChecks(passing("c1"), passing("c2")), asGiven},
			func(s *fsm.State, _ string) string {
				got := s.Sessions.Sessions[0]
				return fmt.Sprint(got.NodeChecks, got.Checks, got.LockDelay)
			}, "[c1 c2] [] 1m0s", "[c1] [c2] 2m0s"},
		{"check in Checks fails", []any{withChecks(passing("c1"), passing("c2")), asGiven,
			withChecks(api.HealthCheck{CheckID: "c2"})}, sessionsView, "", ""},
		{"long lock-delay", []any{withChecks(passing("c1"), passing("c2")), asGiven, lock, destroy("s")},
			func(s *fsm.State, _ string) string { return s.KV.Freed[0].Delay.String() }, "1m0s", "1m0s"},

		{"followed session created", []any{withChecks(following("c", "s"), following("d", "S")), newSession("s")},
			checksView, "critical, critical", "passing Session 's' in force, critical"},
		{"followed session destroyed", []any{withChecks(following("c", "s")), newSession("s"), destroy("s")},
			checksView, "critical", "critical Session 's' is invalid"},
		{"session bound to its own check", []any{withChecks(following("c", "s")), newSession("s", "c")},
			errorView, "apply failed: Check 'c' is in critical state", ""},
		{"sessions end in a chain", []any{withChecks(following("c", "a"), following("d", "b")),
			newSession("a", "c"), newSession("b", "c"), newSession("last", "d"), newSession("other"), destroy("a")},
			sessionsView, "other", "other"},

		{"check-not-exists with key:read", []any{byToken{`key "k" { policy = "read" }`, notExists}}, errorView, "", "denied"},
		{"check-not-exists with key:write", []any{byToken{`key "k" { policy = "write" }`, notExists}}, errorView, "", ""},
		{"owner deletes a missing instance", []any{node(nil), byToken{mayWriteWeb, deleteWeb}}, errorView, "denied", ""},
		{"stranger deletes a missing instance", []any{node(nil), byToken{`service "db" { policy = "write" }`, deleteWeb}},
			errorView, "denied", "denied"},
		{"instance deleted under another name",
			[]any{withService(api.NodeService{ID: "web1", Service: "db"}), byToken{mayWriteWeb, deleteWeb}},
			errorView, "denied", "denied"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, run := range []struct {
				when, want string
				m          *machine
			}{{"before", c.before, newMachine(t)}, {"after", c.after, newUpgradedMachine(t)}} {
				last := len(c.requests) - 1
				run.m.play(c.requests[:last]...)
				for _, m := range []*machine{run.m, run.m.restarted()} {
					err := m.play(c.requests[last])
					if got := c.view(m.state(), err); got != run.want {
						t.Errorf("%s the upgrade (restarted: %v): got %q, want %q", run.when, m != run.m, got, run.want)
					}
				}
			}
		})
	}
}

// TestLockDelayOfRestoredSession ends a session from a snapshot of Consul, which stores any lock-delay.
func TestLockDelayOfRestoredSession(t *testing.T) {
	for want, m := range map[time.Duration]*machine{time.Hour: newMachine(t), time.Minute: newUpgradedMachine(t)} {
		m.restoreBackup(&fsm.State{Sessions: session.Dump{Sessions: []api.Session{{ID: "s", Node: "n1", LockDelay: time.Hour}}}})
		m.play(api.TxnOp{KV: &api.TxnKVOp{Verb: api.TxnLock, Key: "k", Session: "s"}}, destroy("s"))
		if got := m.state().KV.Freed; len(got) != 1 || got[0].Delay != want {
			t.Errorf("lock-delays = %+v, want one of %v", got, want)
		}
	}
}

// TestWriteOfCheckIgnoresOtherSessions uses allocations as a measure of work that does not depend on the machine.
func TestWriteOfCheckIgnoresOtherSessions(t *testing.T) {
	allocations := func(sessions int) float64 {
		m := newUpgradedMachine(t)
		for i := range sessions {
			id := fmt.Sprint("other", i)
			m.play(withChecks(passing(id)), newSession(id, id))
		}
		return testing.AllocsPerRun(10, func() {
			m.play(withChecks(passing("disk")), withChecks(api.HealthCheck{CheckID: "disk"}),
				api.DeregisterRequest{Node: "n1", CheckID: "disk"})
		})
	}
	if few, many := allocations(10), allocations(1000); many > 1.5*few {
		t.Errorf("writes of a check make %v allocations beside 10 sessions and %v beside 1000, want about the same", few, many)
	}
}
