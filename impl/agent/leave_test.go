package agent_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/sim/simnet"
)

// twoVoters starts a leader on m1 and another voter on m2, with the default timing, and writes the key "k".
func (w *aclWorld) twoVoters() (leader, other aclAgent) {
	const settings = `performance { raft_multiplier = 5 } autopilot { server_stabilization_time = "1s" }`
	leader = w.server(1, settings)
	other = w.server(2, settings, joinServer1)
	leader.await(time.Minute, "GET /v1/operator/raft/configuration", `"Leader":false,"ProtocolVersion":"3","Voter":true`)
	leader.admin("PUT /v1/kv/k kept")
	return leader, other
}

// terminate does what SIGTERM does with leave_on_terminate.
func (s aclAgent) terminate() {
	s.Helper()
	s.labMachine.Enter()
	if err := s.agent.Leave(s.Context()); err != nil {
		s.Errorf("Leave() = %v, want nil", err)
	}
	s.close(s.agent)
}

func TestLeaderOfTwoLeavesBehindPendingWrites(t *testing.T) {
	const (
		bitsPerSecond = 400_000
		valueSize     = bitsPerSecond / 8 // one second on the link
	)
	for _, seconds := range []int{12, 16} {
		t.Run(fmt.Sprintf("writes of %ds", seconds), func(t *testing.T) {
			withACLs(t, func(w *aclWorld) {
				leader, other := w.twoVoters()
				w.lab.Net().Add(simnet.Throttle("slow link", simnet.OneWay([]string{"m1"}, []string{"m2"}), bitsPerSecond))
				var programs sync.WaitGroup
				for i := range seconds {
					programs.Go(func() { // it writes until the leader refuses
						write := fmt.Sprintf("PUT /v1/kv/load/%d %s", i, strings.Repeat("x", valueSize))
						for leader.send(root, write).body == "true" {
						}
					})
				}
				time.Sleep(time.Second)
				leader.terminate()
				programs.Wait()
				other.await(30*time.Second, "GET /v1/kv/k?raw&consistent", "kept")
			})
		})
	}
}

func TestLeaderOfTwoGivesUpBeforeItIsKilled(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		const largePacket = 1000
		leader, _ := w.twoVoters()
		w.lab.Net().Add(simnet.Gray("gray", simnet.OneWay([]string{"m1"}, []string{"m2"}), largePacket))
		var program sync.WaitGroup
		defer program.Wait()
		program.Go(func() { leader.send(root, "PUT /v1/kv/large "+strings.Repeat("x", largePacket)) })
		time.Sleep(time.Second)
		start := time.Now()
		leader.terminate()
		// The packaged unit and manifests kill the agent after 60 s. The link also holds up the response to a probe, so the
		// server drains for its full 2 s.
		if took, limit := time.Since(start), 57*time.Second; took > limit {
			w.Errorf("the leader stops after %v, want at most %v", took, limit)
		}
		const warning = "could not remove this server"
		if got := w.warnings[leader.agent].count(warning); got != 1 {
			w.Errorf("the log has %q %d times, want once", warning, got)
		}
	})
}
