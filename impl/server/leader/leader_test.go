package leader_test

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/session"
	"tribune/impl/gossip"
	"tribune/impl/server/leader"
	"tribune/impl/store"
)

// server is the only server of a raft group. Another server is in its gossip pool, and does not respond.
type server struct {
	mu    sync.Mutex // serializes Commit
	state *fsm.FSM
	index uint64
}

func (s *server) Commit(_ context.Context, t fsm.Type, request any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	command, err := s.state.Encode(t, request)
	if err != nil {
		return err
	}
	s.index++
	err, _ = s.state.Apply(&raft.Log{Index: s.index, Type: raft.LogCommand, Data: command}).(error)
	return err
}

func (s *server) Replaces() bool { return true }

func (s *server) Members() []api.Member { return nil }

func (s *server) Servers() []gossip.Server {
	return []gossip.Server{
		{Name: "s1", ID: "1", Address: "10.0.0.1:8300", Status: gossip.StatusAlive},
		{Name: "s2", ID: "2", Address: "10.0.0.2:8300", Status: gossip.StatusAlive},
	}
}

func (s *server) Group() ([]consensus.Server, error) {
	return []consensus.Server{{ID: "1", Address: "10.0.0.1:8300", Voter: true}}, nil
}

func (s *server) SetServer(consensus.Server) error { return errors.New("the group must not change") }

func (s *server) RemoveServer(string) error { return errors.New("the group must not change") }

func (s *server) GroupOf(ctx context.Context, _ string) ([]consensus.Server, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (s *server) CaughtUp(context.Context, consensus.Server) bool { return true }

// newServer returns a server with the given sessions, all on one node and with a TTL of 10 s.
func newServer(t *testing.T, sessions ...string) *server {
	state, err := fsm.New(slog.New(slog.DiscardHandler), func(string, time.Duration) {})
	if err != nil {
		t.Fatal(err)
	}
	s := &server{state: state}
	if len(sessions) > 0 {
		err = s.Commit(t.Context(), fsm.RegisterType, api.RegisterRequest{Node: "n", Address: "10.0.0.9"})
	}
	for _, id := range sessions {
		err = errors.Join(err, s.Commit(t.Context(), fsm.SessionType, api.SessionApplyRequest{Op: api.SessionCreate,
			Session: api.Session{ID: id, Node: "n", TTL: "10s", Behavior: api.SessionRelease}}))
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func newDuties(s leader.Server, state *store.Store) *leader.Duties {
	return leader.New(leader.Config{
		Server: s, State: state, Logger: slog.New(slog.DiscardHandler), RaftID: "1", NodeName: "s1", Datacenter: "dc1",
		Expect: 1,
	})
}

// lead begins a leadership term. It returns the duties, and a function that ends the term.
func lead(t *testing.T, s leader.Server, state *store.Store) (duties *leader.Duties, end func()) {
	duties = newDuties(s, state)
	duties.Begin()
	term, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		duties.Run(term)
		close(ended)
	}()
	return duties, func() {
		cancel()
		<-ended
	}
}

func TestUnresponsiveServerDoesNotDelaySessionExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t, "lost", "renewed")
		duties, end := lead(t, s, s.state.Store())
		defer end()
		time.Sleep(15 * time.Second)
		if found, err := duties.RenewSession("Renewed"); err != nil || found == nil {
			t.Errorf("RenewSession(Renewed) = %v, %v; want the session, since IDs ignore case", found, err)
		}
		time.Sleep(7 * time.Second) // a session lasts for twice its TTL
		all, err := session.All(s.state.Store().Read())
		if err != nil || len(all) != 1 || all[0].ID != "renewed" {
			t.Errorf("session.All() = %+v, %v; want only the renewed one", all, err)
		}
	})
}

// interruptedServer is a server that loses its leadership while a session's destruction is being committed.
type interruptedServer struct {
	*server
	applied bool // the next leader commits the session's destruction
}

func (s interruptedServer) Commit(ctx context.Context, t fsm.Type, request any) error {
	<-ctx.Done()
	if s.applied {
		if err := s.server.Commit(ctx, t, request); err != nil {
			return err
		}
	}
	return fault.Wrap(fault.Unknown, ctx.Err())
}

// TestRenewalWhileLeadershipChanges renews a session whose destruction began in an earlier term of the same server.
func TestRenewalWhileLeadershipChanges(t *testing.T) {
	for name, applied := range map[string]bool{"destruction committed": true, "destruction lost": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := interruptedServer{newServer(t, "x"), applied}
				duties, end := lead(t, s, s.state.Store())
				time.Sleep(25 * time.Second)
				if found, err := duties.RenewSession("x"); fault.Of(err) != fault.Unknown {
					t.Errorf("RenewSession() during the destruction = %v, %v; want fault.Unknown", found, err)
				}
				end()
				if found, err := duties.RenewSession("x"); fault.Of(err) != fault.Unknown {
					t.Errorf("RenewSession() between the terms = %v, %v; want fault.Unknown", found, err)
				}
				duties.Begin()
				if found, err := duties.RenewSession("x"); err != nil || (found == nil) != applied {
					t.Errorf("RenewSession() in the next term = %v, %v; want a session: %t", found, err, !applied)
				}
			})
		})
	}
}

// shortTermServer is a server that loses its leadership with the first command. Gossip has two members that
// the catalog lacks.
type shortTermServer struct {
	*server
	endTerm context.CancelFunc
	commits atomic.Int32
}

func (s *shortTermServer) Commit(ctx context.Context, t fsm.Type, request any) error {
	s.commits.Add(1)
	s.endTerm()
	return s.server.Commit(ctx, t, request)
}

func (s *shortTermServer) Members() []api.Member {
	member := func(name string) api.Member {
		return api.Member{Name: name, Status: gossip.StatusAlive, Tags: map[string]string{"dc": "dc1", "id": name}}
	}
	return []api.Member{member("a"), member("b")}
}

func TestNoCommandAfterTerm(t *testing.T) {
	term, endTerm := context.WithCancel(t.Context())
	s := &shortTermServer{server: newServer(t), endTerm: endTerm}
	duties := newDuties(s, s.state.Store())
	duties.Begin()
	duties.Run(term)
	if n := s.commits.Load(); n != 1 {
		t.Errorf("%d commands were committed, want 1", n)
	}
}

// racingServer is a server that applies the registration of an agent just before the leader's first command.
type racingServer struct {
	*server
	agent api.RegisterRequest
	once  sync.Once
}

func (s *racingServer) Commit(ctx context.Context, t fsm.Type, request any) error {
	var err error
	s.once.Do(func() { err = s.server.Commit(ctx, fsm.RegisterType, s.agent) })
	return errors.Join(err, s.server.Commit(ctx, t, request))
}

func (s *racingServer) Members() []api.Member {
	return []api.Member{{Name: s.agent.Node, Addr: s.agent.Address, Status: gossip.StatusAlive,
		Tags: map[string]string{"dc": "dc1", "id": s.agent.ID}}}
}

// TestRebuiltAgentKeepsFirstRegistration: an agent with a new ID registers its service at the same time as the leader
// registers its node. The catalog still has the node with its former ID.
func TestRebuiltAgentKeepsFirstRegistration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &racingServer{server: newServer(t), agent: api.RegisterRequest{ID: "2", Node: "a", Address: "10.0.0.9",
			Service: &api.NodeService{Service: "web"}, Replace: true}}
		former := api.RegisterRequest{ID: "1", Node: "a", Address: "10.0.0.9", Service: &api.NodeService{Service: "old"},
			Check: &api.HealthCheck{CheckID: api.SerfCheckID, Status: api.HealthCritical}}
		if err := s.server.Commit(t.Context(), fsm.RegisterType, former); err != nil {
			t.Fatal(err)
		}
		_, end := lead(t, s, s.state.Store())
		defer end()
		synctest.Wait()
		tx := s.state.Store().Read()
		_, node, services, err := catalog.Node(tx, nil, "a")
		if err != nil || node == nil || node.ID != "2" || len(services) != 1 || services[0].Service != "web" {
			t.Errorf("Node(a) = %+v with %+v, %v; want the ID 2 with the service web", node, services, err)
		}
		if alive, err := catalog.Alive(tx, "a"); !alive || err != nil {
			t.Errorf("Alive(a) = %t, %v; want true", alive, err)
		}
	})
}

// deregisteringServer is a server that deregisters the node "a" just before each command of the leader.
type deregisteringServer struct{ *server }

func (s deregisteringServer) Commit(ctx context.Context, t fsm.Type, request any) error {
	err := s.server.Commit(ctx, fsm.DeregisterType, api.DeregisterRequest{Node: "a"})
	return errors.Join(err, s.server.Commit(ctx, t, request))
}

func TestAbsentNodeFailsUnlessDeregistered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		for _, name := range []string{"a", "b"} {
			r := api.RegisterRequest{Node: name, Address: "10.0.0.9",
				Check: &api.HealthCheck{CheckID: api.SerfCheckID, Status: api.HealthPassing}}
			if err := s.Commit(t.Context(), fsm.RegisterType, r); err != nil {
				t.Fatal(err)
			}
		}
		duties := leader.New(leader.Config{Server: deregisteringServer{s}, State: s.state.Store(),
			Logger: slog.New(slog.DiscardHandler), RaftID: "1", NodeName: "s1", Datacenter: "dc1", Reconnect: time.Hour})
		duties.Begin()
		term, cancel := context.WithTimeout(t.Context(), 61*time.Second)
		defer cancel()
		duties.Run(term)
		_, checks, err := catalog.ChecksInState(s.state.Store().Read(), nil, api.HealthAny, nil)
		if err != nil || len(checks) != 1 || checks[0].Node != "b" || checks[0].Status != api.HealthCritical {
			t.Errorf("ChecksInState(any) = %+v, %v; want only the check of b, critical", checks, err)
		}
	})
}

// formerMemberServer is a server with a former member in its gossip pool.
type formerMemberServer struct {
	*server
	members []api.Member
}

func (s formerMemberServer) Members() []api.Member { return s.members }

func TestNodeWithNameOfFormerMember(t *testing.T) {
	member := func(name string, status int) api.Member {
		return api.Member{Name: name, Status: status, Tags: map[string]string{"dc": "dc1", "id": "1"}}
	}
	left := []api.Member{member("a", gossip.StatusLeft)}
	renamed := []api.Member{member("a", gossip.StatusFailed), member("b", gossip.StatusAlive)}
	serf := &api.HealthCheck{CheckID: api.SerfCheckID, Status: api.HealthCritical}
	for _, c := range []struct {
		name  string
		node  api.RegisterRequest
		stays bool
	}{
		{"the member's node", api.RegisterRequest{ID: "1", Node: "a", Check: serf}, false},
		{"the member's node, without serfHealth", api.RegisterRequest{ID: "1", Node: "a"}, false},
		{"the node of an earlier agent", api.RegisterRequest{ID: "2", Node: "a", Check: serf}, false},
		{"a node without an agent", api.RegisterRequest{Node: "A"}, true},
		{"a node without an agent, with an ID", api.RegisterRequest{ID: "2", Node: "a"}, true},
	} {
		for cause, members := range map[string][]api.Member{"left": left, "renamed": renamed} {
			t.Run(c.name+", "+cause, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := formerMemberServer{newServer(t), members}
					if err := s.Commit(t.Context(), fsm.RegisterType, c.node); err != nil {
						t.Fatal(err)
					}
					_, end := lead(t, s, s.state.Store())
					defer end()
					synctest.Wait()
					node, err := catalog.Find(s.state.Store().Read(), "a")
					if err != nil || (node != nil) != c.stays {
						t.Errorf("Find(a) = %+v, %v; want a node: %t", node, err, c.stays)
					}
				})
			})
		}
	}
}

func TestNodeOfFailedMemberIsCriticalOnceItIsRegisteredAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		member := api.Member{Name: "a", Status: gossip.StatusFailed, Tags: map[string]string{"dc": "dc1", "id": "f1"}}
		s := formerMemberServer{newServer(t), []api.Member{member}}
		commit := func(r api.RegisterRequest) error { return s.Commit(t.Context(), fsm.RegisterType, r) }
		if err := commit(api.RegisterRequest{ID: "f1", Node: "a"}); err != nil {
			t.Fatal(err)
		}
		duties, end := lead(t, s, s.state.Store())
		defer end()
		time.Sleep(90 * time.Second)

		if err := s.Commit(t.Context(), fsm.DeregisterType, api.DeregisterRequest{Node: "a"}); err != nil {
			t.Fatal(err)
		}
		passing := &api.HealthCheck{CheckID: api.SerfCheckID, Status: api.HealthPassing} // as a tool that copies nodes sends
		if err := duties.Register(api.RegisterRequest{Node: "a", Check: passing}, commit); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		check, err := catalog.FindCheck(s.state.Store().Read(), "a", api.SerfCheckID)
		if err != nil || check == nil || check.Status != api.HealthCritical {
			t.Errorf("a second after the registration, serfHealth of the node a = %+v, %v; want it critical", check, err)
		}
	})
}

func TestNodeWithNameOfFailedMember(t *testing.T) {
	serf := &api.HealthCheck{CheckID: api.SerfCheckID, Status: api.HealthPassing}
	for _, c := range []struct {
		name     string
		memberID string
		node     api.RegisterRequest
		want     string // the ID and the status of serfHealth of the node a
	}{
		{"the member's node", "f1", api.RegisterRequest{ID: "f1", Node: "a", Check: serf}, "f1 critical"},
		{"the member's node, without serfHealth", "f1", api.RegisterRequest{ID: "f1", Node: "a"}, "f1 critical"},
		{"the member's ID in another case", "f1", api.RegisterRequest{ID: "F1", Node: "a"}, "F1 critical"},
		{"the node of an earlier agent", "f1", api.RegisterRequest{ID: "2", Node: "a", Check: serf}, "f1 critical"},
		{"a node without an ID", "f1", api.RegisterRequest{Node: "a"}, "f1 critical"},
		{"an external node", "f1", api.RegisterRequest{ID: "2", Node: "a"}, "2"},
		{"an external node, in another case", "f1", api.RegisterRequest{ID: "2", Node: "A"}, "2"},
		{"deregistered", "f1", api.RegisterRequest{ID: "2", Node: "b"}, ""},
		{"deregistered, and without an ID", "", api.RegisterRequest{ID: "2", Node: "b"}, ""},
		{"another name has its ID", "f1", api.RegisterRequest{ID: "f1", Node: "b"}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				member := api.Member{Name: "a", Status: gossip.StatusFailed, Tags: map[string]string{"dc": "dc1", "id": c.memberID}}
				s := formerMemberServer{newServer(t), []api.Member{member}}
				if err := s.Commit(t.Context(), fsm.RegisterType, c.node); err != nil {
					t.Fatal(err)
				}
				_, end := lead(t, s, s.state.Store())
				defer end()
				time.Sleep(2 * time.Minute)

				tx := s.state.Store().Read()
				node, nodeErr := catalog.Find(tx, "a")
				check, checkErr := catalog.FindCheck(tx, "a", api.SerfCheckID)
				var got string
				if node != nil {
					got = node.ID
				}
				if check != nil {
					got += " " + check.Status
				}
				if err := errors.Join(nodeErr, checkErr); got != c.want || err != nil {
					t.Errorf("the ID and serfHealth of the node a = %q, %v; want %q", got, err, c.want)
				}
			})
		})
	}
}

// membersServer is a server with members in its gossip pool.
type membersServer struct {
	*server
	members []api.Member
}

func (s membersServer) Members() []api.Member { return s.members }

func TestNewNodeHasMetadata(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := membersServer{server: newServer(t)}
		want := map[string]map[string]string{
			"s1": {"rack": "r1"},
			"c2": {"rack": "r2"},
			"c1": {"consul-network-segment": "", "consul-version": "1.21.4"},
		}
		for name := range want {
			s.members = append(s.members, api.Member{Name: name, Status: gossip.StatusAlive,
				Tags: map[string]string{"dc": "dc1", "id": name, "build": "1.21.4"}})
		}
		duties := newDuties(s, s.state.Store())
		duties.Node = &api.Node{Meta: want["s1"]}
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		time.AfterFunc(time.Second, func() { // only c2 registers itself; c1 never does
			commit := func(r api.RegisterRequest) error { return s.Commit(ctx, fsm.RegisterType, r) }
			if err := duties.Register(api.RegisterRequest{Node: "c2", ID: "c2", NodeMeta: want["c2"]}, commit); err != nil {
				t.Error(err)
			}
			if alive, err := catalog.Alive(s.state.Store().Read(), "c2"); !alive {
				t.Errorf("Alive(c2) after Register = false, %v, want true", err)
			}
		})
		duties.Run(ctx)
		for name, meta := range want {
			if n, err := catalog.Find(s.state.Store().Read(), name); n == nil || !maps.Equal(n.Meta, meta) {
				t.Errorf("Find(%s) = %+v, %v, want metadata %v", name, n, err, meta)
			}
		}
	})
}

func TestNodeThatIsNoticedDuringItsRegistrationIsAliveAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		member := api.Member{Name: "c1", Status: gossip.StatusAlive, Tags: map[string]string{"dc": "dc1", "id": "c1"}}
		s := membersServer{server: newServer(t), members: []api.Member{member}}
		duties := newDuties(s, s.state.Store())
		duties.Node = &api.Node{}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()

		const moment = 100 * time.Millisecond
		err := duties.Register(api.RegisterRequest{Node: "c1", ID: "c1"}, func(r api.RegisterRequest) error {
			running.Go(func() { duties.Run(ctx) }) // its first sync finds the member, but not yet the node
			time.Sleep(moment)
			return s.Commit(ctx, fsm.RegisterType, r)
		})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(moment)
		if check, err := catalog.FindCheck(s.state.Store().Read(), "c1", api.SerfCheckID); check == nil {
			t.Errorf("%v after Register, FindCheck(c1, %s) = nil, %v; want the check", moment, api.SerfCheckID, err)
		}
	})
}

// joiningServer lists no members, until a member arrives during the first commit.
type joiningServer struct {
	*server
	member api.Member
	joined atomic.Bool
	duties *leader.Duties
}

func (s *joiningServer) Commit(ctx context.Context, t fsm.Type, request any) error {
	if !s.joined.Swap(true) {
		s.duties.MembersChanged(s.Members())
	}
	return s.server.Commit(ctx, t, request)
}

func (s *joiningServer) Members() []api.Member {
	if !s.joined.Load() {
		return nil
	}
	return []api.Member{s.member}
}

// TestMemberThatJoinsDuringSyncKeepsServices: a leader that has just started hears of b while it deregisters a. The
// list of that sync lacks b, but gossip has not removed it.
func TestMemberThatJoinsDuringSyncKeepsServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &joiningServer{server: newServer(t)}
		s.member = api.Member{Name: "b", Addr: "10.0.0.9", Status: gossip.StatusAlive, Tags: map[string]string{"dc": "dc1"}}
		for _, name := range []string{"a", "b"} {
			r := api.RegisterRequest{Node: name, Address: "10.0.0.9", Service: &api.NodeService{Service: "at-" + name},
				Check: &api.HealthCheck{CheckID: api.SerfCheckID, Status: api.HealthPassing}}
			if err := s.server.Commit(t.Context(), fsm.RegisterType, r); err != nil {
				t.Fatal(err)
			}
		}
		s.duties = newDuties(s, s.state.Store())
		s.duties.MembersChanged([]api.Member{{Name: "a"}})
		s.duties.Begin()
		term, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		s.duties.Run(term)
		_, services, err := catalog.Services(s.state.Store().Read(), nil, nil)
		got := slices.Sorted(maps.Keys(services))
		if want := []string{"at-b"}; err != nil || !slices.Equal(got, want) {
			t.Errorf("Services() = %q, %v; want %q", got, err, want)
		}
	})
}
