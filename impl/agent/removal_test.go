package agent_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/impl/gossip"
	"tribune/internal/testenv"
	"tribune/sim/simnet"
)

// startDatacenter starts the servers m1, m2 and m3, and the client agents m4 and m5. The result is indexed by
// their numbers.
func (w world) startDatacenter(change ...func(*config.Config)) map[int]wanAgent {
	agents := map[int]wanAgent{}
	for i := 1; i <= 5; i++ {
		agents[i] = w.startMember(i, i <= 3, change...)
	}
	time.Sleep(time.Minute)
	return agents
}

func (w world) startMember(i int, server bool, change ...func(*config.Config)) wanAgent {
	return w.startWANAgent(i, append(change, func(c *config.Config) {
		c.Datacenter, c.Server, c.BootstrapExpect = "dc1", server, 0
		c.Join.Retry = []string{"10.0.0.1", "10.0.0.2"}
		if server {
			c.BootstrapExpect = 3
		}
	})...)
}

func stopAll(agents map[int]wanAgent) {
	for i := range 10 {
		if a, ok := agents[i]; ok {
			a.stop()
		}
	}
}

// crash stops agents without a leave.
func crash(agents map[int]wanAgent, numbers ...int) {
	for _, i := range numbers {
		agents[i].stop()
		delete(agents, i)
	}
}

func (a wanAgent) getJSON(path string, v any) {
	a.Helper()
	a.labMachine.Enter()
	status, body, err := a.request(a.agent, "GET", path, "")
	if err != nil || status != http.StatusOK || json.Unmarshal([]byte(body), v) != nil {
		a.Fatalf("GET %s = %d %q, %v; want 200 with JSON", path, status, body, err)
	}
}

// wantPeers checks the raft group, given by the numbers of its machines.
func (a wanAgent) wantPeers(numbers ...int) {
	a.Helper()
	var peers []string
	a.getJSON("/v1/status/peers", &peers)
	for _, i := range numbers {
		if len(peers) != len(numbers) || !strings.Contains(fmt.Sprint(peers), fmt.Sprintf("10.0.0.%d:", i)) {
			a.Fatalf("GET /v1/status/peers = %v, want the machines %v", peers, numbers)
		}
	}
}

// memberStatus returns the status of a member in the list at path, 0 if it is not listed.
func (a wanAgent) memberStatus(path, name string) int {
	a.Helper()
	var members []api.Member
	a.getJSON(path, &members)
	for _, m := range members {
		if m.Name == name {
			return m.Status
		}
	}
	return 0
}

func keepDeadServers(c *config.Config) { c.Autopilot.CleanupDead = false }

func TestLongForceLeaveOfServer(t *testing.T) {
	testenv.Long(t)
	for _, c := range []struct {
		name     string
		at       int
		after    time.Duration
		request  string
		lan, wan int
	}{
		{"right after its crash", 2, 0, "m3", gossip.StatusLeft, gossip.StatusLeft},
		{"with prune, right after its crash", 2, 0, "m3?prune", 0, 0},
		{"with prune", 2, 2 * time.Minute, "m3?prune", 0, 0},
		{"with prune, at a client agent", 4, 2 * time.Minute, "m3?prune", 0, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w world) {
				agents := w.startDatacenter(keepDeadServers)
				defer stopAll(agents)
				crash(agents, 3)
				time.Sleep(c.after)
				agents[c.at].expect("PUT", "/v1/agent/force-leave/"+c.request, "", http.StatusOK, "")
				time.Sleep(90 * time.Second)
				agents[1].wantPeers(1, 2)
				for path, want := range map[string]int{"/v1/agent/members": c.lan, "/v1/agent/members?wan=1": c.wan} {
					name := "m3"
					if strings.Contains(path, "wan") {
						name = "m3.dc1"
					}
					if got := agents[1].memberStatus(path, name); got != want {
						w.Errorf("GET %s lists %s with status %d, want %d", path, name, got, want)
					}
				}
			})
		})
	}
}

func TestLongForceLeaveOfMembersUnknownToLeader(t *testing.T) {
	testenv.Long(t)
	inWorld(t, func(w world) {
		agents := w.startDatacenter(keepDeadServers)
		defer stopAll(agents)
		crash(agents, 3, 5)
		time.Sleep(2 * time.Minute)
		crash(agents, 1, 2)
		agents[1], agents[2] = w.startMember(1, true, keepDeadServers), w.startMember(2, true, keepDeadServers)
		time.Sleep(2 * time.Minute)
		agents[1].wantPeers(1, 2, 3)
		agents[1].expect("PUT", "/v1/agent/force-leave/m9", "", http.StatusInternalServerError, "No node found")
		for _, name := range []string{"m3", "m5"} {
			agents[4].expect("GET", "/v1/catalog/node/"+name, "", http.StatusOK, name)
			agents[4].expect("PUT", "/v1/agent/force-leave/"+name, "", http.StatusOK, "")
			time.Sleep(5 * time.Second)
			agents[4].expect("GET", "/v1/catalog/node/"+name, "", http.StatusOK, "null")
		}
		agents[1].wantPeers(1, 2)
	})
}

func TestLongReplacedVoterUnknownToLeaderIsRemoved(t *testing.T) {
	testenv.Long(t)
	inWorld(t, func(w world) {
		agents := w.startDatacenter()
		defer stopAll(agents)
		crash(agents, 3)
		time.Sleep(2 * time.Minute)
		crash(agents, 1, 2)
		for _, i := range []int{1, 2, 6} {
			agents[i] = w.startMember(i, true)
		}
		time.Sleep(100 * time.Second)
		agents[1].wantPeers(1, 2, 6)
	})
}

func TestEveryServerReportsGroupHealth(t *testing.T) {
	inWorld(t, func(w world) {
		agents := w.startDatacenter()
		defer stopAll(agents)
		check := func(want float64, servers ...int) {
			for _, i := range servers {
				agents[i].labMachine.Enter()
				for _, name := range []string{"consul_autopilot_healthy", "consul_autopilot_failure_tolerance"} {
					if got := agents[i].gaugeValue(agents[i].agent, name); got != want {
						w.Errorf("%s on m%d, with the servers %v running = %v, want %v", name, i, servers, got, want)
					}
				}
			}
		}
		check(1, 1, 2, 3)
		crash(agents, 3)
		time.Sleep(time.Minute)
		check(0, 1, 2)
	})
}

func TestLeaderReportsVoterThatGetsNoEntries(t *testing.T) {
	inWorld(t, func(w world) {
		agents := w.startDatacenter()
		defer stopAll(agents)
		var leader, follower wanAgent
		for i := 1; i <= 3; i++ {
			if agents[i].agent.Server().Raft().IsLeader() {
				leader = agents[i]
			} else {
				follower = agents[i]
			}
		}
		check := func(when string, want float64) {
			leader.labMachine.Enter()
			for _, name := range []string{"consul_autopilot_healthy", "consul_autopilot_failure_tolerance"} {
				if got := leader.gaugeValue(leader.agent, name); got != want {
					w.Errorf("%s on the leader %s = %v, want %v", name, when, got, want)
				}
			}
		}
		heal := w.lab.Net().Add(simnet.Block("firewall", func(p *simnet.Packet) bool {
			return p.To == follower.labMachine.Name() && p.ToPort == 8300
		}))
		time.Sleep(5 * time.Second)
		check("5 s after a firewall has closed a follower's port", 1)
		time.Sleep(7 * time.Second)
		check("12 s after a firewall has closed a follower's port", 0)
		heal()
		time.Sleep(30 * time.Second)
		check("after the port has opened", 1)
	})
}

func TestClientAgentWithoutServersCountsEachRequestOnce(t *testing.T) {
	inWorld(t, func(w world) {
		client := w.startMember(4, false)
		defer client.stop()
		const requests = 3
		for range requests {
			client.expect("GET", "/v1/kv/a", "", 500, "No known Consul servers")
		}
		families := client.scrape(client.agent)
		count := func(name string) float64 { return families[name].GetMetric()[0].GetCounter().GetValue() }
		all, failed := count("consul_client_rpc"), count("consul_client_rpc_failed")
		const most = 3 * requests // the agent also sends requests of its own
		if all != failed || failed < requests || failed > most {
			w.Errorf("consul_client_rpc = %v and consul_client_rpc_failed = %v, want them equal, and %d to %d", all, failed, requests, most)
		}
	})
}

func TestReapedNodeLeavesTheCatalog(t *testing.T) {
	inWorld(t, func(w world) {
		server := w.startWANAgent(1, func(c *config.Config) { c.ReconnectTimeout = 3 * time.Minute })
		defer server.stop()
		client := w.startMember(2, false)
		time.Sleep(15 * time.Second)
		client.stop()
		time.Sleep(2 * time.Minute)
		server.expect("GET", "/v1/health/node/m2", "", http.StatusOK, `"Status":"critical"`)
		for deadline := time.Now().Add(2 * time.Minute); server.memberStatus("/v1/agent/members", "m2") != 0; {
			if time.Now().After(deadline) {
				w.Fatal("GET /v1/agent/members lists m2 a minute after reconnect_timeout, want it reaped")
			}
			time.Sleep(time.Second)
		}
		time.Sleep(5 * time.Second)
		var nodes []api.Node
		if server.getJSON("/v1/catalog/nodes", &nodes); len(nodes) != 1 {
			w.Errorf("GET /v1/catalog/nodes = %+v after gossip has reaped m2, want only m1", nodes)
		}
	})
}
