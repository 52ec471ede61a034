package agent_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/impl/rpc"
	"tribune/impl/server/wan"
	"tribune/sim/simnet"
)

// detourDelay is the time after the loss of a route by which requests take a detour.
const detourDelay = 20 * time.Second

// A firewall makes a rule that stops packets: simnet.Block or simnet.Reject.
type firewall func(name string, m simnet.Match) simnet.Rule

// withEachFirewall runs f with a firewall that drops packets, and with one that refuses connections.
func withEachFirewall(t *testing.T, f func(t *testing.T, rule firewall)) {
	t.Run("dropped", func(t *testing.T) { f(t, simnet.Block) })
	t.Run("refused", func(t *testing.T) { f(t, simnet.Reject) })
}

// closeRoute stops the connections that a opens to the server ports of others. Those in the other direction still work.
func (a wanAgent) closeRoute(rule firewall, others ...wanAgent) (reopen func()) {
	var names []string
	for _, other := range others {
		names = append(names, other.labMachine.Name())
	}
	own := a.labMachine.Name()
	isRequest := func(f simnet.Flow) bool { return f.Opener == own && f.Port == 8300 }
	return a.lab.Net().Add(rule("firewall of "+own, simnet.Between([]string{own}, names)).OnFlows(isRequest))
}

// expectQuickFailure checks that a write to dc2 is refused at once.
func (a wanAgent) expectQuickFailure() {
	a.Helper()
	a.within(100*time.Millisecond, "a write to dc2", func() {
		a.expect("PUT", "/v1/kv/k?dc=dc2", "", http.StatusInternalServerError, wan.TextUnreachable)
	})
}

func (a wanAgent) leads() bool { return a.agent.Server().Raft().IsLeader() }

func TestServerWithoutARouteTakesADetour(t *testing.T) {
	withEachFirewall(t, func(t *testing.T, rule firewall) {
		withThreeServers(t, otherDatacenter, func(servers []wanAgent, remote wanAgent) {
			// The first server that the last one could ask has no route either.
			defer servers[0].closeRoute(rule, remote)()
			cut := servers[2]
			reopen := cut.closeRoute(rule, remote)
			time.Sleep(9 * time.Second)
			cut.expectQuickFailure() // the link may only be flapping

			time.Sleep(detourDelay - 9*time.Second)
			cut.expect("PUT", "/v1/kv/k?dc=dc2", "far", http.StatusOK, "true")
			remote.expect("GET", "/v1/kv/k?raw", "", http.StatusOK, "far")
			cut.expect("GET", "/v1/kv/k", "", http.StatusNotFound, "")
			cut.expect("GET", "/v1/kv/k?dc=dc2&raw&consistent", "", http.StatusOK, "far")
			cut.expect("GET", "/v1/snapshot?dc=dc2", "", http.StatusOK, "")
			cut.expect("GET", "/v1/kv/k?dc=dc9", "", http.StatusInternalServerError, "No path to datacenter")
			cut.expect("GET", "/v1/agent/metrics?format=prometheus", "", http.StatusOK, "consul_wan_unreachable 1")

			reopen()
			time.Sleep(5 * time.Second)
			defer servers[1].labMachine.Pause()()
			cut.within(100*time.Millisecond, "a write on the repaired route", func() {
				cut.expect("PUT", "/v1/kv/k?dc=dc2", "", http.StatusOK, "true")
			})
		})
	})
}

func TestDetourHasOneHop(t *testing.T) {
	withThreeServers(t, otherDatacenter, func(servers []wanAgent, remote wanAgent) {
		cut := servers[0]
		defer cut.closeRoute(simnet.Reject, remote)()
		time.Sleep(detourDelay)
		cut.expect("PUT", "/v1/kv/k?dc=dc2", "", http.StatusOK, "true")

		servers[1].labMachine.Enter()
		client := rpc.NewClient()
		defer client.Close()
		request := api.KVRequest{Key: "k", QueryOptions: api.QueryOptions{Datacenter: "dc2"}}
		_, err := rpc.Call[api.KVResponse](cut.Context(), client, cut.addr.String()+":8300", "Detoured.KV.Get", request)
		if err == nil || !strings.Contains(err.Error(), wan.TextUnreachable) {
			cut.Errorf("Detoured.KV.Get at a server without a route = %v, want %q", err, wan.TextUnreachable)
		}
	})
}

func TestRequestsFailQuicklyWhenTheirDetourLosesItsRoute(t *testing.T) {
	withThreeServers(t, otherDatacenter, func(servers []wanAgent, remote wanAgent) {
		defer servers[0].closeRoute(simnet.Reject, remote)()
		defer servers[1].closeRoute(simnet.Reject, remote)()
		time.Sleep(detourDelay)
		defer servers[2].closeRoute(simnet.Reject, remote)()
		time.Sleep(time.Second)
		for range 50 {
			for _, s := range servers {
				s.within(time.Second, "a write to dc2", func() {
					s.expect("PUT", "/v1/kv/k?dc=dc2", "", http.StatusInternalServerError, wan.TextUnreachable)
				})
			}
			time.Sleep(300 * time.Millisecond)
		}
	})
}

func TestNoDetourThroughARouteThatHasJustReturned(t *testing.T) {
	withThreeServers(t, otherDatacenter, func(servers []wanAgent, remote wanAgent) {
		cut := servers[0]
		defer cut.closeRoute(simnet.Reject, remote)()
		defer servers[1].closeRoute(simnet.Reject, remote)()
		reopen := servers[2].closeRoute(simnet.Reject, remote)
		time.Sleep(detourDelay)
		reopen()
		time.Sleep(9 * time.Second)
		servers[2].expect("PUT", "/v1/kv/k?dc=dc2", "", http.StatusOK, "true")
		cut.expectQuickFailure()
		time.Sleep(6 * time.Second)
		cut.expect("PUT", "/v1/kv/k?dc=dc2", "", http.StatusOK, "true")
	})
}

// Such a datacenter would hold the request, and so delay a failover to the next one.
func TestNoDetourToADatacenterWithoutALeader(t *testing.T) {
	inWorld(t, func(w world) {
		var servers []wanAgent
		for i := 1; i <= 2; i++ {
			m := w.machine(i)
			s := wanAgent{m, m.start(joinServers(2, true))}
			defer s.stop()
			servers = append(servers, s)
		}
		remote := w.startWANAgent(3, otherDatacenter, func(c *config.Config) { c.BootstrapExpect = 3 }) // the others never start
		defer remote.stop()
		time.Sleep(15 * time.Second)
		defer servers[0].closeRoute(simnet.Reject, remote)()
		time.Sleep(detourDelay)
		servers[1].expect("GET", "/v1/status/leader?dc=dc2", "", http.StatusOK, `""`)
		servers[0].expectQuickFailure()
	})
}

func TestWatchLeavesASilentDetour(t *testing.T) {
	for _, isRepaired := range []bool{false, true} {
		t.Run(fmt.Sprint("repaired=", isRepaired), func(t *testing.T) {
			withThreeServers(t, otherDatacenter, func(servers []wanAgent, remote wanAgent) {
				cut := servers[2]
				reopen := cut.closeRoute(simnet.Reject, remote)
				time.Sleep(detourDelay)
				detour, _ := serverInUse(cut, "?dc=dc2", servers)
				query := changeOfNewKey(remote) + "&dc=dc2"
				var watch sync.WaitGroup
				watch.Go(func() { cut.expect("GET", query, "", http.StatusOK, "new") })
				time.Sleep(time.Second)
				if isRepaired {
					reopen()
					time.Sleep(5 * time.Second)
				}
				defer detour.labMachine.Pause()()
				remote.expect("PUT", "/v1/kv/k", "new", http.StatusOK, "true")
				cut.within(2*time.Second, "the watch", watch.Wait)
			})
		})
	}
}

func TestWriteOnADetourIsNotSentAgain(t *testing.T) {
	withThreeServers(t, otherDatacenter, func(servers []wanAgent, remote wanAgent) {
		cut := servers[2]
		defer cut.closeRoute(simnet.Reject, remote)()
		time.Sleep(detourDelay)
		detour, _ := serverInUse(cut, "?dc=dc2", servers)
		isResponse := func(p *simnet.Packet) bool {
			return p.From == detour.labMachine.Name() && p.To == cut.labMachine.Name()
		}
		defer cut.lab.Net().Add(simnet.Block("lost responses", isResponse))()
		cut.expect("PUT", "/v1/session/create?dc=dc2", `{"Name": "once", "Node": "m4"}`, http.StatusInternalServerError, "")

		remote.labMachine.Enter()
		_, sessions, err := remote.request(remote.agent, "GET", "/v1/session/list", "")
		if err != nil || strings.Count(sessions, `"once"`) != 1 {
			remote.Errorf("GET /v1/session/list = %s, %v; want one session", sessions, err)
		}
	})
}

// linkToAFollower makes remote send its requests for dc1 to a follower. It returns that follower and the leader.
func linkToAFollower(remote wanAgent, servers []wanAgent) (follower, leader wanAgent) {
	leader = servers[slices.IndexFunc(servers, wanAgent.leads)]
	reopen := remote.closeRoute(simnet.Reject, leader)
	time.Sleep(5 * time.Second)
	reopen()
	follower, _ = serverInUse(remote, "?dc=dc1", servers)
	return follower, leader
}

func TestLinkLeavesAFollowerThatCannotReachItsLeader(t *testing.T) {
	withEachFirewall(t, func(t *testing.T, rule firewall) {
		withThreeServers(t, otherDatacenter, func(servers []wanAgent, remote wanAgent) {
			follower, leader := linkToAFollower(remote, servers)
			defer follower.closeRoute(rule, leader)()
			remote.expect("PUT", "/v1/kv/k?dc=dc1", "", http.StatusInternalServerError, "") // lost with the old connection
			write := func() { remote.expect("PUT", "/v1/kv/k?dc=dc1", "", http.StatusOK, "true") }
			remote.within(8*time.Second, "the write that makes the follower dial", write)
			remote.within(100*time.Millisecond, "the next write", write)
		})
	})
}

// A move could change the datacenter's distance, and no other server would reach the leader either.
func TestLinkStaysWithAFollowerWhoseLeaderStalls(t *testing.T) {
	inWorld(t, func(w world) {
		slowElections := func(c *config.Config) { c.Raft.Multiplier = 10 }
		var servers []wanAgent
		for i := 1; i <= 3; i++ {
			m := w.machine(i)
			s := wanAgent{m, m.start(joinServers(3, true), slowElections)}
			defer s.stop()
			servers = append(servers, s)
		}
		remote := w.startWANAgent(4, otherDatacenter)
		defer remote.stop()
		time.Sleep(time.Minute)
		follower, leader := linkToAFollower(remote, servers)

		resume := leader.labMachine.Pause()
		time.AfterFunc(8*time.Second, resume)
		remote.expect("PUT", "/v1/kv/k?dc=dc1", "", http.StatusOK, "true")
		if used, _ := serverInUse(remote, "?dc=dc1", servers); used.addr != follower.addr {
			w.Errorf("after a stall of the leader, requests go to %v, want %v as before", used.addr, follower.addr)
		}
	})
}
