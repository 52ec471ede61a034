package leader_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/api"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/fsm/catalog"
	"tribune/impl/gossip"
	"tribune/impl/server/leader"
)

// accusingServer is a leader whose gossip gives one status to all other members. The first is a non-voting server.
type accusingServer struct {
	*server
	t      *testing.T
	duties *leader.Duties
	size   int

	status, reconnects atomic.Int64
	dead, removed      atomic.Bool
}

func (s *accusingServer) Members() (members []api.Member) {
	for i := range s.size {
		members = append(members, api.Member{
			Name: fmt.Sprint("n", i), Addr: "10.0.0.2", Status: int(s.status.Load()), Tags: map[string]string{"dc": "dc1"},
		})
	}
	return members
}

func (s *accusingServer) Servers() []gossip.Server {
	servers := s.server.Servers()
	servers[1].Name = "n0"
	servers[1].Status = int(s.status.Load())
	return servers
}

func (s *accusingServer) Group() ([]consensus.Server, error) {
	group, err := s.server.Group()
	return append(group, consensus.Server{ID: "2", Address: "10.0.0.2:8300"}), err
}

func (s *accusingServer) RemoveServer(string) error {
	s.removed.Store(true)
	return nil
}

func (s *accusingServer) Probe(context.Context, api.Member) bool {
	if s.dead.Load() {
		time.Sleep(900 * time.Millisecond)
		return false
	}
	return true
}

func (s *accusingServer) Reconnect(api.Member) { s.reconnects.Add(1) }

// report sets the members' status in gossip, and lets time pass.
func (s *accusingServer) report(status int, d time.Duration) {
	s.status.Store(int64(status))
	s.duties.MembersChanged(s.Members())
	time.Sleep(d)
}

// want checks that the leader has treated all members as failed, or none.
func (s *accusingServer) want(when string, failed bool) {
	s.t.Helper()
	status := api.HealthPassing
	if failed {
		status = api.HealthCritical
	}
	_, checks, err := catalog.ChecksInState(s.state.Store().Read(), nil, status, nil)
	if err != nil || len(checks) != s.size {
		s.t.Errorf("%s: ChecksInState(%s) = %d checks, %v; want %d", when, status, len(checks), err, s.size)
	}
	if removed := s.removed.Swap(false); removed != failed {
		s.t.Errorf("%s: server removed = %t, want %t", when, removed, failed)
	}
}

// withAccusations runs f during the term of a leader with size live members.
func withAccusations(t *testing.T, size int, verify bool, f func(*accusingServer)) {
	synctest.Test(t, func(t *testing.T) {
		s := &accusingServer{server: newServer(t), t: t, size: size}
		s.duties = newDuties(s, s.state.Store())
		if verify {
			s.duties.Prober = s
		}
		s.report(gossip.StatusAlive, 0)
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { s.duties.Run(t.Context()) })
		time.Sleep(time.Second)
		f(s)
	})
}

func TestFailureWithoutVerification(t *testing.T) {
	withAccusations(t, 1, false, func(s *accusingServer) {
		s.report(gossip.StatusFailed, time.Millisecond)
		s.want("after a false report", true)
	})
}

func TestSparedMemberDies(t *testing.T) {
	withAccusations(t, 1, true, func(s *accusingServer) {
		s.report(gossip.StatusFailed, 20*time.Second)
		s.want("after a false report", false)
		s.dead.Store(true)
		time.Sleep(2 * time.Second)
		s.want("2s after the member died", true)

		s.dead.Store(false)
		s.report(gossip.StatusAlive, time.Second)
		s.removed.Store(false)
		s.report(gossip.StatusFailed, 20*time.Second)
		s.want("after its return and another false report", false)
	})
}

func TestNamesakeIsNotSparedForever(t *testing.T) {
	withAccusations(t, 1, true, func(s *accusingServer) {
		s.report(gossip.StatusFailed, 65*time.Second)
		s.want("after a minute without a refutation", true)
		if s.reconnects.Load() == 0 {
			s.t.Error("Reconnect was not called, want the member to be prompted first")
		}
	})
}

func TestThousandFailuresAtOnce(t *testing.T) {
	withAccusations(t, 1000, true, func(s *accusingServer) {
		s.dead.Store(true)
		s.report(gossip.StatusFailed, time.Second)
		s.want("1s after the report", true)
	})
}

// renamedServer is a leader whose gossip lists a node as failed under its former name and under its current one.
type renamedServer struct{ *server }

func (renamedServer) Members() []api.Member {
	tags := map[string]string{"dc": "dc1", "id": "11111111-2222-3333-4444-555555555555"}
	return []api.Member{
		{Name: "current", Addr: "10.0.0.3", Status: gossip.StatusFailed, Tags: tags},
		{Name: "former", Addr: "10.0.0.3", Status: gossip.StatusFailed, Tags: tags},
	}
}

// Probe confirms the failure of the former name last.
func (renamedServer) Probe(_ context.Context, m api.Member) bool {
	if m.Name == "former" {
		time.Sleep(time.Second)
	}
	return false
}

func (renamedServer) Reconnect(api.Member) {}

func TestDeadRenamedNodeSurvivesElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := renamedServer{newServer(t)}
		node := api.RegisterRequest{
			ID: s.Members()[0].Tags["id"], Node: "current", Address: "10.0.0.3",
			Service: &api.NodeService{ID: "web", Service: "web"},
		}
		if err := s.Commit(t.Context(), fsm.RegisterType, node); err != nil {
			t.Fatal(err)
		}
		duties := newDuties(s, s.state.Store())
		duties.Prober = s
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { duties.Run(t.Context()) })
		time.Sleep(5 * time.Second)
		if _, _, services, err := catalog.Node(s.state.Store().Read(), nil, "current"); err != nil || len(services) != 1 {
			t.Errorf("Node(current) has the services %v, error %v; want web, as before the election", services, err)
		}
	})
}
