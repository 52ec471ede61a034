package agent_test

import (
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"tribune/impl/api"
	"tribune/impl/api/clusterid"
	"tribune/impl/config"
	"tribune/impl/gossip"
	"tribune/internal/testenv"
)

// A site runs agents on the loopback addresses of one machine, so that any data directory can be started at any address.
type site struct {
	machine
	running map[string]aclAgent // by node name
}

func inSite(t *testing.T, f func(s site)) {
	inWorld(t, func(w world) {
		s := site{w.machine(1), map[string]aclAgent{}}
		defer func() { s.crash(slices.Sorted(maps.Keys(s.running))...) }()
		f(s)
	})
}

// Settings for site.run.
const (
	joinFirst    = `retry_join = ["127.0.0.1"]`
	joinThree    = `retry_join = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]`
	singleServer = `server = true bootstrap_expect = 1`
	oneOfThree   = `server = true bootstrap_expect = 3 ` + joinThree
	withWeb      = `services = [{name = "web"}]`
)

// run starts an agent at 127.0.0.host. Its data directory is /data/NAME, unless the settings name another.
func (s site) run(name string, host int, settings ...string) aclAgent {
	s.Helper()
	return s.runWith(name, host, func(*config.Config) {}, settings...)
}

// runWith is like run, but changes the configuration after it is loaded.
func (s site) runWith(name string, host int, change func(*config.Config), settings ...string) aclAgent {
	s.Helper()
	return s.runLogging(name, host, slog.DiscardHandler, change, settings...)
}

// runLogging is like runWith, but with a log.
func (s site) runLogging(name string, host int, log slog.Handler, change func(*config.Config), settings ...string) aclAgent {
	s.Helper()
	s.labMachine.Enter()
	args := []string{"-hcl", fmt.Sprintf(`node_name = %q data_dir = "/data/%[1]s" bind_addr = "127.0.0.%d"
		client_addr = "127.0.0.%[2]d" retry_interval = "2s" performance { raft_multiplier = 1 }`, name, host)}
	for _, text := range settings {
		args = append(args, "-hcl", text)
	}
	c, err := config.Load(args)
	if err != nil {
		s.Fatal(err)
	}
	change(c)
	a, err := s.tryStartWith(c, log)
	if err != nil {
		s.Fatalf("start %s: %v", name, err)
	}
	s.running[name] = aclAgent{s.machine, a}
	return s.running[name]
}

// settled is like run, but waits until the agent has a leader and is in the catalog.
func (s site) settled(name string, host int, settings ...string) aclAgent {
	s.Helper()
	a := s.run(name, host, settings...)
	a.await(30*time.Second, "GET /v1/health/node/"+name, "passing")
	time.Sleep(3 * time.Second)
	return a
}

func nodeID(n int) string { return fmt.Sprintf("abcdef00-0000-4000-8000-%012d", n) }

// threeServers starts s1, s2 and s3, with configured node IDs, which differ from their raft IDs.
func (s site) threeServers() (s1, s2, s3 aclAgent) {
	for i := 1; i <= 3; i++ {
		s.run(fmt.Sprint("s", i), i, oneOfThree, fmt.Sprintf("node_id = %q", nodeID(i)))
	}
	time.Sleep(20 * time.Second)
	return s.running["s1"], s.running["s2"], s.running["s3"]
}

// crash stops agents without a leave.
func (s site) crash(names ...string) {
	for _, name := range names {
		s.close(s.running[name].agent)
		delete(s.running, name)
	}
}

func (s site) leave(name string) {
	s.Helper()
	s.running[name].admin("PUT /v1/agent/leave")
	s.crash(name)
}

// await repeats a request until its response has status 200 and a substring.
func (s aclAgent) await(timeout time.Duration, line, substring string) {
	s.Helper()
	s.eventually(timeout, func() error {
		if r := s.send(root, line); r.status != http.StatusOK || !strings.Contains(r.body, substring) {
			return fmt.Errorf("%s = %d %.400q, want 200 with %q", line, r.status, r.body, substring)
		}
		return nil
	})
}

func (s aclAgent) clusterID() string { return s.self(s.agent).Stats["consul"]["cluster_id"] }

func (s site) wantAlive(members []api.Member, want ...string) {
	s.Helper()
	var got []string
	for _, m := range members {
		if m.Status == gossip.StatusAlive {
			got = append(got, m.Name)
		}
	}
	if !slices.Equal(got, want) {
		s.Errorf("the live members are %v, want %v", got, want)
	}
}

func TestAddressOfServerGoesToAnotherCluster(t *testing.T) {
	inSite(t, func(s site) {
		s.settled("other", 9, singleServer).admin("PUT /v1/kv/theirs")
		s.crash("other")
		s1, _, _ := s.threeServers()
		client := s.settled("c", 5, joinThree)
		for range 3 { // a higher term than the other cluster's
			s1.await(time.Minute, "POST /v1/operator/raft/transfer-leader", "true")
		}
		s.crash("s3")
		other := s.run("other", 3, singleServer)
		client.await(time.Minute, "PUT /v1/kv/ours", "true")
		time.Sleep(2 * time.Minute)
		s1.expect(root, "GET /v1/kv/?keys", 200, `["ours"]`)
		s.wantAlive(s1.agent.Members(), "c", "s1", "s2")
		s.wantAlive(s1.agent.Server().MembersWAN(), "s1.dc1", "s2.dc1")

		s.crash("s1", "s2", "c")
		client = s.run("c", 5, joinThree)
		time.Sleep(15 * time.Second) // its own servers may be about to start too
		client.expect(root, "PUT /v1/kv/ours", 500, "No known Consul servers")
		other.expect(root, "GET /v1/kv/?keys", 200, `["theirs"]`)
		s.wantAlive(other.agent.Members(), "other")
	})
}

func TestMistakenJoinIsRefused(t *testing.T) {
	inSite(t, func(s site) {
		server := s.settled("s1", 1, singleServer)
		client := s.settled("c", 5, joinFirst)
		other := s.settled("other", 9, singleServer)
		other.admin("PUT /v1/snapshot %s", server.expect(root, "GET /v1/snapshot", 200, "").body)
		refusal := fmt.Sprintf("belongs to cluster %s, not to cluster %s", other.clusterID(), server.clusterID())
		client.expect(root, "PUT /v1/agent/join/127.0.0.9", 500, refusal)
		server.expect(root, "PUT /v1/agent/join/127.0.0.9", 500, refusal)
		server.expect(root, "PUT /v1/agent/join/127.0.0.9?wan=1", 500, refusal)
		other.expect(root, "PUT /v1/agent/join/127.0.0.5", 500, "belongs to cluster")
		s.crash("s1")
		time.Sleep(2 * time.Minute) // a refused join is not remembered
		s.wantAlive(other.agent.Members(), "other")
	})
}

func TestClientAgentsFollowNewServers(t *testing.T) {
	for name, rebuild := range map[string]func(site) aclAgent{
		"in place":                func(s site) aclAgent { return s.run("s1", 1, singleServer, emptyDisk) },
		"in place, with new name": func(s site) aclAgent { return s.run("new", 1, singleServer) },
		"joined by the operator": func(s site) aclAgent {
			server := s.settled("new", 2, singleServer)
			server.admin("PUT /v1/agent/join/127.0.0.5")
			server.admin("PUT /v1/agent/join/127.0.0.6")
			return server
		},
		"three servers": func(s site) aclAgent {
			s.run("s2", 2, oneOfThree)
			s.run("s3", 3, oneOfThree)
			return s.run("s1", 1, oneOfThree, emptyDisk)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s site) {
				old := s.settled("s1", 1, singleServer)
				client := s.settled("c5", 5, joinFirst, withWeb)
				s.settled("c6", 6, joinFirst, withWeb)
				for range 50 { // higher indexes than the new cluster's
					old.admin("PUT /v1/kv/old")
				}
				const register = `PUT /v1/catalog/register {"Node": %q, "Address": "192.0.2.1", "Service": {"Service": "db"}}`
				old.admin(register, "before")
				client.await(time.Second, "GET /v1/health/service/db?cached", "before")
				s.crash("s1")
				time.Sleep(time.Second)
				server := rebuild(s)
				server.await(time.Minute, fmt.Sprintf(register, "after"), "true")
				server.await(90*time.Second, "GET /v1/health/service/web?passing", `"c5"`)
				server.await(time.Minute, "GET /v1/health/service/web?passing", `"c6"`)
				client.await(30*time.Second, "GET /v1/health/service/db?cached", "after")
			})
		})
	}
}

func TestRebuiltDatacenterRejoinsFederation(t *testing.T) {
	inSite(t, func(s site) {
		const remote = `datacenter = "dc2" retry_join_wan = ["127.0.0.1"] retry_interval_wan = "5s"`
		local := s.settled("s1", 1, singleServer)
		s.settled("r1", 2, singleServer, remote).admin("PUT /v1/kv/k first")
		s.settled("r2", 3, singleServer, remote).admin("PUT /v1/kv/k second")
		s.wantAlive(local.agent.Server().MembersWAN(), "r1.dc2", "s1.dc1")
		local.await(time.Second, "GET /v1/kv/k?raw&dc=dc2", "first")
		s.crash("r1")
		local.await(3*time.Minute, "GET /v1/kv/k?raw&dc=dc2", "second")
		s.crash("r2")
		s.settled("r2", 3, singleServer, remote, `data_dir = "/data/empty"`).admin("PUT /v1/kv/k third")
		local.await(3*time.Minute, "GET /v1/kv/k?raw&dc=dc2", "third")
	})
}

func TestOtherDatacenterPrefersRecoveredServerToLostOnes(t *testing.T) {
	inSite(t, func(s site) {
		const remote = `datacenter = "dc2" retry_join_wan = ["127.0.0.1"] retry_interval_wan = "5s"`
		const read = "GET /v1/kv/k?raw&dc=dc1"
		s.threeServers()
		other := s.settled("r1", 9, singleServer, remote)
		s.crash("s1", "s2", "s3")
		if err := os.WriteFile("/data/s3/raft/peers.json", []byte(`["127.0.0.3:8300"]`), 0o600); err != nil {
			s.Fatal(err)
		}
		s.settled("s3", 3, oneOfThree).admin("PUT /v1/kv/k recovered")
		other.await(10*time.Second, read, "recovered")

		s.run("s1", 1, oneOfThree)
		s.settled("s2", 2, oneOfThree).admin("PUT /v1/kv/k lost")
		other.expect(root, read, 200, "recovered")
		s.crash("r1")
		s.settled("r1", 9, singleServer, remote).expect(root, read, 200, "recovered")
	})
}

func TestRestartedServerWithoutLeader(t *testing.T) {
	inSite(t, func(s site) {
		s1, _, _ := s.threeServers()
		client := s.settled("c", 5, joinThree, withWeb)
		s1.admin("PUT /v1/kv/in-snapshot 1")
		time.Sleep(time.Second)
		if err := s1.agent.Server().Raft().Snapshot(); err != nil {
			s.Fatal(err)
		}
		s1.admin("PUT /v1/kv/in-log 2")
		time.Sleep(time.Second)
		s.crash("s1", "s2", "s3")
		s1 = s.run("s1", 1, oneOfThree)
		time.Sleep(30 * time.Second)
		for _, a := range []aclAgent{s1, client} {
			a.expect(root, "GET /v1/kv/?keys&stale", 200, `["in-log","in-snapshot"]`)
			for _, path := range []string{"kv/other", "health/service/other", "catalog/node/other", "query/other/execute"} {
				a.expect(root, "GET /v1/"+path+"?stale", 500, "cannot tell whether the data exist")
			}
		}
		for name, want := range map[string]int{"web.service.consul.": dns.RcodeSuccess, "db.service.consul.": dns.RcodeServerFailure} {
			if r, err := dns.Exchange(new(dns.Msg).SetQuestion(name, dns.TypeA), "127.0.0.1:8600"); err != nil || r.Rcode != want {
				s.Errorf("A %s = %v, %v; want %s", name, r, err, dns.RcodeToString[want])
			}
		}

		s.crash("s1")
		if err := os.WriteFile("/data/s1/raft/committed", []byte("twenty damaged bytes"), 0o600); err != nil {
			s.Fatal(err)
		}
		s1 = s.run("s1", 1, oneOfThree)
		s1.expect(root, "GET /v1/kv/?keys&stale", 500, "cannot tell whether the data exist")
		s.settled("s2", 2, oneOfThree)
		s1.expect(root, "GET /v1/kv/other?stale", 404, "")
	})
}

func TestLongMajorityExchangesAddresses(t *testing.T) {
	testenv.Long(t)
	for _, hosts := range [][]int{{2, 1}, {2, 3}, {2, 3, 1}} {
		t.Run(fmt.Sprint(hosts), func(t *testing.T) {
			inSite(t, func(s site) {
				s.threeServers()
				s.crash("s1", "s2", "s3")
				for i, host := range hosts {
					s.run(fmt.Sprint("s", i+1), host, oneOfThree)
				}
				time.Sleep(30 * time.Second)
				for i, host := range hosts {
					a := s.running[fmt.Sprint("s", i+1)]
					a.admin("PUT /v1/kv/k")
					a.admin("GET /v1/kv/k?consistent")
					a.expect(root, "GET /v1/operator/raft/configuration", 200, fmt.Sprintf(`"s%d","Address":"127.0.0.%d:8300"`, i+1, host))
				}
			})
		})
	}
}

func TestLeaveKeepsTheMajority(t *testing.T) {
	inSite(t, func(s site) {
		s1, s2, _ := s.threeServers()
		s.crash("s3")
		s2.expect(root, "PUT /v1/agent/leave", 500, "do not respond (s3)")
		s2.admin("PUT /v1/agent/force-leave/s3")
		time.Sleep(30 * time.Second)
		s.leave("s2")
		s1.await(30*time.Second, "PUT /v1/kv/k", "true")
	})
}

func TestTwoFollowersLeaveAtOnce(t *testing.T) {
	inSite(t, func(s site) {
		s1, s2, s3 := s.threeServers()
		if !s1.agent.Server().Raft().IsLeader() {
			s1.admin("POST /v1/operator/raft/transfer-leader?id=%s", nodeID(1))
		}
		time.Sleep(time.Second)
		var wg sync.WaitGroup
		wg.Go(func() { s2.admin("PUT /v1/agent/leave") })
		wg.Go(func() { s3.admin("PUT /v1/agent/leave") })
		wg.Wait()
		s.crash("s2", "s3")
		s1.await(30*time.Second, "PUT /v1/kv/k", "true")
	})
}

func TestLongFormerServerLosesItsVote(t *testing.T) {
	testenv.Long(t)
	for name, end := range map[string]func(site){
		"returns as a client agent": func(s site) { s.run("s3", 7, joinThree) },
		"force-leave at a server":   func(s site) { s.running["s1"].admin("PUT /v1/agent/force-leave/s3") },
		"force-leave at a client":   func(s site) { s.settled("c", 5, joinThree).admin("PUT /v1/agent/force-leave/s3?prune") },
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s site) {
				s.threeServers()
				s.crash("s1", "s2", "s3")
				s.run("s2", 2, oneOfThree)
				s1 := s.settled("s1", 1, oneOfThree)
				end(s)
				time.Sleep(15 * time.Second)
				for _, path := range []string{"/v1/status/peers", "/v1/catalog/service/consul"} {
					var list []any
					if (wanAgent{s.machine, s1.agent}).getJSON(path, &list); len(list) != 2 {
						s.Errorf("GET %s = %v, want two servers", path, list)
					}
				}
			})
		})
	}
}

func TestPeersFileTakesNodeIDs(t *testing.T) {
	inSite(t, func(s site) {
		s1, _, _ := s.threeServers()
		before := s1.clusterID()
		s.crash("s1", "s2", "s3")
		peers := fmt.Sprintf(`[{"id": %q, "address": "127.0.0.7:8300"}, {"id": %q, "address": "127.0.0.1:8300"}]`,
			nodeID(1), strings.ToUpper(nodeID(2)))
		for _, name := range []string{"s1", "s2"} {
			if err := os.WriteFile("/data/"+name+"/raft/peers.json", []byte(peers), 0o600); err != nil {
				s.Fatal(err)
			}
		}
		s.run("s2", 1, oneOfThree)
		if got := s.settled("s1", 7, oneOfThree).clusterID(); !clusterid.Parse(got).Related(clusterid.Parse(before)) {
			s.Errorf("after the recovery, cluster_id = %q, want one that is related to %q", got, before)
		}
	})
}

func TestPeersFileOnOneServer(t *testing.T) {
	inSite(t, func(s site) {
		restartWithFile := func() aclAgent {
			const peers = `["127.0.0.1:8300", "127.0.0.2:8300", "127.0.0.3:8300"]`
			s.crash("s3")
			if err := os.WriteFile("/data/s3/raft/peers.json", []byte(peers), 0o600); err != nil {
				s.Fatal(err)
			}
			return s.run("s3", 3, oneOfThree)
		}
		s.threeServers()
		restartWithFile().await(time.Minute, "PUT /v1/kv/k", "true") // the majority runs, so nothing is recovered
		s.crash("s1", "s2")
		restartWithFile().expect(root, "PUT /v1/kv/k", 500, "with the same file and the same release")
	})
}

func TestWholeSiteIsRenamed(t *testing.T) {
	inSite(t, func(s site) {
		s.settled("s1", 1, singleServer, withWeb)
		s.settled("c5", 5, joinFirst, withWeb)
		s.settled("c6", 6, joinFirst, withWeb)
		s.crash("s1", "c5", "c6")
		const east = `datacenter = "east" retry_join = ["127.0.0.2"] ` + withWeb
		server := s.run("server", 2, singleServer, east, `data_dir = "/data/s1"`)
		s.run("client", 7, east, `data_dir = "/data/c5"`)
		s.run("c6", 6, east)
		time.Sleep(35 * time.Second)
		var instances []api.CatalogService
		wanAgent{s.machine, server.agent}.getJSON("/v1/catalog/service/web", &instances)
		var got []string
		for _, i := range instances {
			got = append(got, i.Node+"."+i.Datacenter)
		}
		if want := []string{"c6.east", "client.east", "server.east"}; !slices.Equal(got, want) {
			s.Errorf("the instances of web are on %v, want %v", got, want)
		}
	})
}

func TestCloneYieldsToItsOriginal(t *testing.T) {
	inSite(t, func(s site) {
		id := fmt.Sprintf("node_id = %q", nodeID(5))
		server := s.settled("s1", 1, singleServer)
		s.settled("original", 5, joinFirst, id, withWeb)
		s.run("clone", 6, joinFirst, id)
		for _, stop := range []func(){func() { s.leave("original") }, func() { s.crash("original") }} {
			time.Sleep(10 * time.Second)
			stop()
			time.Sleep(time.Minute)
			s.run("original", 5, joinFirst, id, withWeb)
			server.await(30*time.Second, "GET /v1/health/service/web?passing", `"original"`)
		}
	})
}
