package server_test

import (
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/request"
	"tribune/impl/server/quota"
	"tribune/internal/testenv"
)

// TestOperator sends Operator requests to a follower, which forwards them to the leader.
func TestOperator(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		leader := w.leader()
		follower := w.follower()
		asked := w.server(follower)
		group, err := request.RaftConfiguration().Do(w.Context(), asked, api.QueryOptions{})
		if err != nil || len(group.Servers) != 3 {
			w.Fatalf("RaftConfiguration() = %+v, %v; want three servers", group, err)
		}
		for _, s := range group.Servers {
			if s.Leader != (s.ID == id(leader)) || !s.Voter || s.LastIndex == 0 || s.Node == "" {
				w.Errorf("RaftConfiguration() lists %+v, want a voter with a name and an index, and %s as the leader",
					s, id(leader))
			}
		}
		next := 6 - leader - follower // the third server
		if _, err := request.TransferLeadership().Do(w.Context(), asked, api.RaftPeerRequest{ID: id(next)}); err != nil {
			w.Error(err)
		}
		if got := w.leader(); got != next {
			w.Errorf("leader after TransferLeadership() = %d, want %d", got, next)
		}
		health := func() api.GroupHealth {
			h, err := request.GroupHealth().Do(w.Context(), asked, api.QueryOptions{})
			if err != nil {
				w.Error(err)
			}
			return h
		}
		w.waitFor(10*time.Second, "a healthy group", func() bool {
			h := health()
			return h.Healthy && h.FailureTolerance == 1
		})
		w.close(leader)
		w.waitFor(time.Minute, "a failed server", func() bool {
			h := health()
			return !h.Healthy && h.FailureTolerance == 0
		})
		if _, err := request.RemovePeer().Do(w.Context(), asked, api.RaftPeerRequest{ID: id(leader)}); err != nil {
			w.Error(err)
		}
		if n := w.groupSize(next); n != 2 {
			w.Errorf("the group has %d servers after RemovePeer(), want 2", n)
		}
		for want, r := range map[string]api.RaftPeerRequest{`id "x" was not found`: {ID: "x"},
			`address "1.2.3.4:8300" was not found`: {Address: "1.2.3.4:8300"}} {
			if _, err := request.RemovePeer().Do(w.Context(), asked, r); err == nil || !strings.Contains(err.Error(), want) {
				w.Errorf("RemovePeer(%+v) = %v, want %q", r, err, want)
			}
		}
	})
}

// TestRemovePeerWithoutMajority checks that the error is fault.Unknown (the server may have been removed)
// or fault.NoLeader.
func TestRemovePeerWithoutMajority(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		leader := w.leader()
		follower := w.follower()
		w.close(follower)
		w.close(6 - leader - follower)
		_, err := request.RemovePeer().Do(w.Context(), w.server(leader), api.RaftPeerRequest{ID: id(follower)})
		if kind := fault.Of(err); kind != fault.Unknown && kind != fault.NoLeader {
			w.Errorf("RemovePeer() = %v of kind %v, want kind %v or %v", err, kind, fault.Unknown, fault.NoLeader)
		}
	})
}

func TestLongMinQuorumKeepsFailedServers(t *testing.T) {
	testenv.Long(t)
	for _, minimum := range []uint{0, 5} {
		inWorld(t, 5, func(w *world) {
			w.startCluster(5)
			leader := w.leader()
			asked := w.server(leader)
			c, err := request.Autopilot().Do(w.Context(), asked, api.QueryOptions{})
			if want := api.DefaultAutopilot(); err != nil || c != want {
				w.Errorf("Autopilot() = %+v, %v; want %+v", c, err, want)
			}
			c.MinQuorum = minimum
			if resp, err := request.SetAutopilot().Do(w.Context(), asked, api.AutopilotApplyRequest{Config: c, CAS: true}); err != nil ||
				!resp.OK {
				w.Fatalf("SetAutopilot() = %+v, %v; want OK", resp, err)
			}
			for range 2 {
				w.close(w.follower())
			}
			time.Sleep(3 * time.Minute)
			if n, want := w.groupSize(leader), map[uint]int{0: 3, 5: 5}[minimum]; n != want {
				w.Errorf("with min_quorum %d the group has %d servers, want %d", minimum, n, want)
			}
		})
	}
}

// TestQuota sets rate limits of no writes and one read per second. Only the enforcing mode refuses requests.
func TestQuota(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		s := w.start(1)
		w.mustPut(w.leader(), "a", "b")
		s.Quota().Set(quota.Limits{Mode: quota.Enforcing, Read: 1, Write: 0})
		if _, err := w.put(w.Context(), 1, "a", "c"); fault.Of(err) != fault.Later ||
			!strings.Contains(err.Error(), "rate limit exceeded for operation") {
			w.Errorf("put() = %v, want fault.Later for the rate limit", err)
		}
		refused := 0
		for range 15 {
			if _, _, err := w.get(1, "a", stale()); fault.Of(err) == fault.Busy {
				refused++
			}
		}
		if refused != 5 { // the token bucket allows a burst of 10
			w.Errorf("%d of 15 reads were refused, want 5", refused)
		}
		s.Quota().Set(quota.Limits{Mode: quota.Permissive, Read: 0, Write: 0})
		w.mustPut(1, "a", "d")
		s.Quota().Set(quota.Limits{Mode: quota.Disabled})
		w.mustPut(1, "a", "e")
	})
}

func TestOperatorsAreExemptFromQuota(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		leader, follower := w.leader(), w.follower()
		for i := 1; i <= 3; i++ {
			w.server(i).Quota().Set(quota.Limits{Mode: quota.Enforcing, Read: 0, Write: 0})
		}
		if _, _, err := w.get(follower, "a", stale()); fault.Of(err) != fault.Busy {
			w.Errorf("get() = %v, want fault.Busy", err)
		}
		read := &api.QueryOptions{}
		for _, call := range []*request.Call{
			request.RaftConfiguration().NewCall(read, &api.RaftConfiguration{}),
			request.GroupHealth().NewCall(read, &api.GroupHealth{}),
			request.Autopilot().NewCall(read, &api.AutopilotConfig{}),
			request.SetAutopilot().NewCall(&api.AutopilotApplyRequest{Config: api.DefaultAutopilot()}, &api.AutopilotApplyResponse{}),
			request.TransferLeadership().NewCall(&api.RaftPeerRequest{ID: id(follower)}, &api.WriteResponse{}),
			request.RemovePeer().NewCall(&api.RaftPeerRequest{ID: id(leader)}, &api.WriteResponse{}),
		} {
			w.machine(follower).Enter()
			if err := w.server(follower).Do(w.Context(), call); err != nil {
				w.Errorf("%s with rates of 0 = %v, want success", call.Name, err)
			}
		}
	})
}

// A follower that serves a stale Health request measures each server's lag against the leader's log, not its own.
func TestStaleHealthOnLaggingFollower(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		leader, follower := w.leader(), w.follower()
		resume := w.stallSyncs(follower, "")
		defer resume()
		settings, err := request.Autopilot().Do(w.Context(), w.server(leader), api.QueryOptions{})
		w.must(err)
		for range settings.MaxTrailingLogs + 10 {
			w.mustPut(leader, "key", "value")
		}
		health, err := request.GroupHealth().Do(w.Context(), w.server(follower), stale())
		if err != nil || len(health.Servers) != 3 {
			w.Fatalf("Health() = %+v, %v; want three servers", health, err)
		}
		for _, s := range health.Servers {
			if want := s.ID != id(follower); s.Healthy != want {
				w.Errorf("Health() lists %+v, want Healthy = %t", s, want)
			}
		}
	})
}
