package agent_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tribune/impl/config"
	"tribune/internal/testenv"
	"tribune/netmodel"
	"tribune/sim/simnet"
)

// narrowLink stores keys below large/, and slows the link from the servers to an agent, so that reading them takes 20 s.
func narrowLink(a wanAgent, servers []wanAgent) (remove func()) {
	const (
		keys          = 10
		valueSize     = 250_000
		bitsPerSecond = 1_000_000
	)
	for i := range keys {
		servers[0].expect("PUT", fmt.Sprint("/v1/kv/large/", i), strings.Repeat("x", valueSize), http.StatusOK, "true")
	}
	time.Sleep(time.Second)
	return a.lab.Net().Add(simnet.Throttle("narrow", responsesTo(a), bitsPerSecond))
}

func responsesTo(a wanAgent) simnet.Match {
	return func(p *simnet.Packet) bool { return p.To == a.labMachine.Name() && p.FromPort == 8300 }
}

// stallSender drops the packets of the server that is sending a large response to an agent, for the time d.
func stallSender(a wanAgent, d time.Duration) {
	const large = 1000
	sender := ""
	remove := a.lab.Net().Add(simnet.Block("stall", func(p *simnet.Packet) bool {
		if sender == "" && responsesTo(a)(p) && p.Size > large {
			sender = p.From
		}
		return p.From == sender && responsesTo(a)(p)
	}))
	time.Sleep(d)
	remove()
}

func TestLongSlowResponseArrives(t *testing.T) {
	testenv.Long(t)
	brief := slices.Repeat([]time.Duration{time.Second}, 4)
	clientAgent := joinServers(3, false)
	for _, c := range []struct {
		name   string
		agent  func(*config.Config)
		query  string
		stalls []time.Duration
	}{
		{"read", clientAgent, "", nil},
		{"blocking query", clientAgent, "&index=1&wait=1s", nil},
		{"read with stalls", clientAgent, "", brief},
		{"blocking query with stalls", clientAgent, "&index=1&wait=1s", brief},
		{"read whose next server is lost", clientAgent, "", []time.Duration{time.Second, 40 * time.Second}},
		{"read of another datacenter with stalls", otherDatacenter, "&dc=dc1", brief},
	} {
		t.Run(c.name, func(t *testing.T) {
			withThreeServers(t, c.agent, func(servers []wanAgent, a wanAgent) {
				defer narrowLink(a, servers)()
				var stalling sync.WaitGroup
				defer stalling.Wait()
				stalling.Go(func() {
					for _, length := range c.stalls {
						time.Sleep(5 * time.Second)
						stallSender(a, length)
					}
				})
				a.expect("GET", "/v1/kv/large?recurse&stale"+c.query, "", http.StatusOK, "large/9")
			})
		})
	}
}

// succeedsWithin reports whether a request for a key succeeds before its program gives up.
func (a wanAgent) succeedsWithin(method string, timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(a.Context(), timeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, "http://"+a.agent.HTTPAddr()+"/v1/kv/k?consistent", nil)
	if err != nil {
		a.Fatal(err)
	}
	transport := http.Transport{DialContext: a.Network().Dial, DisableKeepAlives: true}
	resp, err := transport.RoundTrip(r)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

func TestImpatientProgramsLeaveAServerThatIsCutOff(t *testing.T) {
	for _, timeout := range []time.Duration{300 * time.Millisecond, 3 * time.Second} {
		withThreeServers(t, joinServers(3, false), func(servers []wanAgent, a wanAgent) {
			used, others := serverInUse(a, "", servers)
			time.Sleep(time.Second) // until all servers have applied its write
			defer cutFromServers(used, others)()
			time.Sleep(7 * time.Second)
			limit := timeout + 2*time.Second
			for start := time.Now(); !a.succeedsWithin("PUT", timeout); time.Sleep(10 * time.Millisecond) {
				if time.Since(start) > limit {
					a.Fatalf("writes with a timeout of %v still fail after %v, want them to go to another server", timeout, limit)
				}
				a.expect("GET", "/v1/kv/large?stale", "", http.StatusOK, "") // this success says nothing about a leader
			}
		})
	}
}

// No server completes a request in time, so the agent keeps changing its server.
func TestOverloadedServersGetEachRequestOnce(t *testing.T) {
	withThreeServers(t, joinServers(3, false), func(servers []wanAgent, a wanAgent) {
		const (
			requests = 100
			own      = 5 // requests of the agent itself, for its coordinate and its registration
		)
		name := a.labMachine.Name()
		used := map[string]bool{}
		amongServers := func(p *simnet.Packet) bool {
			if p.From == name && p.ToPort == 8300 {
				used[p.To] = true
			}
			return p.From != name && p.To != name && p.Protocol == simnet.TCP
		}
		defer a.lab.Net().Add(simnet.Slow("overload", amongServers, netmodel.Constant(500*time.Millisecond)))()
		before := a.sentRequests()
		var programs sync.WaitGroup
		for _, method := range slices.Repeat([]string{"PUT", "GET"}, requests/2) {
			programs.Go(func() {
				if a.succeedsWithin(method, 800*time.Millisecond) {
					a.Errorf("%s has succeeded, want its program to give up", method)
				}
			})
			time.Sleep(100 * time.Millisecond)
		}
		programs.Wait()
		if got := a.sentRequests() - before; got < requests || got > requests+own || len(used) != len(servers) {
			a.Errorf("the agent sent %d requests to %v, want %d to %d, and all servers", got, used, requests, requests+own)
		}
	})
}

// sentRequests returns how many requests a client agent has sent to servers.
func (a wanAgent) sentRequests() (n int) {
	_, metrics, _ := a.request(a.agent, "GET", "/v1/agent/metrics?format=prometheus", "")
	_, value, _ := strings.Cut(metrics, "\nconsul_client_rpc ")
	if _, err := fmt.Sscan(value, &n); err != nil {
		a.Fatalf("the metrics have no consul_client_rpc: %v", err)
	}
	return n
}
