package server_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/consensus"
	"tribune/impl/rpc"
	"tribune/impl/server"
)

// groupIDs lists the raft group as known to a server: "1 2 3".
func (w *world) groupIDs(i int) string {
	w.Helper()
	servers, err := w.server(i).Raft().Servers()
	if err != nil {
		w.Fatal(err)
	}
	var s []string
	for _, m := range servers {
		s = append(s, strings.TrimLeft(strings.ReplaceAll(m.ID, "-", ""), "0"))
	}
	return strings.Join(s, " ")
}

// waitForGroup waits until a server knows a raft group of the given servers.
func (w *world) waitForGroup(i int, want string) {
	w.Helper()
	got := ""
	for start := time.Now(); got != want; time.Sleep(100 * time.Millisecond) {
		if time.Since(start) > time.Minute {
			w.Fatalf("server %d has the raft group %q, want %q", i, got, want)
		}
		got = w.groupIDs(i)
	}
}

func TestAdditionalServersJoinGroup(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		for i := 1; i <= 5; i++ {
			w.start(i)
		}
		for i := 2; i <= 5; i++ {
			w.join(i, 1)
		}
		for i := 1; i <= 5; i++ {
			w.waitForGroup(i, "1 2 3 4 5")
		}
		w.mustPut(5, "key", "v")
		w.waitForEqualStates(1, 2, 3, 4, 5)
	})
}

func TestBootstrapWaitsForExpectedServers(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.start(1)
		w.start(2)
		w.join(2, 1)
		time.Sleep(time.Minute)
		if got := w.groupIDs(1) + w.groupIDs(2); got != "" {
			w.Errorf("raft group = %q, want none", got)
		}
		if _, err := w.put(w.Context(), 1, "key", "v"); fault.Of(err) != fault.NoLeader {
			w.Errorf("put() = %v, want fault.NoLeader", err)
		}
		w.start(3)
		w.join(3, 2)
		w.leader()
	})
}

func TestBootstrapExpectMustAgree(t *testing.T) {
	inWorld(t, 2, func(w *world) {
		w.start(1)
		w.start(2, func(c *server.Config) { c.BootstrapExpect = 3 })
		w.start(3, func(c *server.Config) { c.BootstrapExpect = 3 })
		w.join(2, 1)
		w.join(3, 1)
		time.Sleep(time.Minute)
		if got := w.groupIDs(1) + w.groupIDs(2) + w.groupIDs(3); got != "" {
			w.Errorf("raft group = %q, want none", got)
		}
	})
}

func TestServerWithoutBootstrapExpect(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(2, func(c *server.Config) { c.BootstrapExpect = 0 })
		time.Sleep(time.Minute)
		if got := w.groupIDs(2); got != "" {
			w.Errorf("raft group = %q, want none", got)
		}
		w.start(1, func(c *server.Config) { c.BootstrapExpect, c.Bootstrap = 0, true })
		w.leader()
		w.join(2, 1)
		w.waitForGroup(2, "1 2")
	})
}

func TestLeaveAndRejoin(t *testing.T) {
	for _, role := range []string{"leader", "follower"} {
		inWorld(t, 3, func(w *world) {
			w.startCluster(3)
			leaver := w.leader()
			if role == "follower" {
				leaver = w.follower()
			}
			w.mustPut(leaver, "key", "v")
			if err := w.server(leaver).Leave(w.Context()); err != nil {
				w.Fatal(err)
			}
			w.close(leaver)
			rest := slices.DeleteFunc([]int{1, 2, 3}, func(i int) bool { return i == leaver })
			want := map[int]string{1: "2 3", 2: "1 3", 3: "1 2"}[leaver]
			for _, i := range rest {
				w.waitForGroup(i, want)
				w.mustPut(i, "key", "w")
			}
			w.start(leaver)
			time.Sleep(20 * time.Second)
			if got := w.groupIDs(rest[0]); got != want {
				w.Errorf("raft group = %q, want %q without the former server", got, want)
			}
			w.join(leaver, rest[0])
			w.waitForGroup(leaver, "1 2 3")
			w.wantGet(leaver, "key", consistent(), "w")
			w.waitForEqualStates(1, 2, 3)
		})
	}
}

func TestLastServerLeaves(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.leader()
		w.mustPut(1, "key", "v")
		if err := w.server(1).Leave(w.Context()); err != nil {
			w.Error(err)
		}
		w.close(1)
		w.start(1)
		w.leader()
		w.wantGet(1, "key", consistent(), "v")
	})
}

func TestFailedServerIsReplaced(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.close(3)
		time.Sleep(5 * time.Minute)
		if got := w.groupIDs(1); got != "1 2 3" {
			w.Errorf("raft group = %q, want 1 2 3", got)
		}
		w.start(4)
		w.join(4, 1)
		w.waitForGroup(1, "1 2 4")
		w.mustPut(4, "key", "v")
	})
}

func TestForceLeaveRemovesServerFromGroup(t *testing.T) {
	for _, prune := range []bool{false, true} {
		inWorld(t, 3, func(w *world) {
			w.startCluster(3)
			failed := w.follower()
			w.close(failed)
			time.Sleep(time.Minute)
			leader := w.leader()
			if err := w.server(leader).ForceLeave("s"+string(rune('0'+failed)), prune); err != nil {
				w.Fatal(err)
			}
			w.waitForGroup(leader, map[int]string{1: "2 3", 2: "1 3", 3: "1 2"}[failed])
		})
	}
}

func TestServerWithLostDiskRejoinsWithNewID(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.mustPut(1, "key", "v")
		lost := w.follower()
		w.close(lost)
		w.must(os.RemoveAll(w.dataPath(lost, "")))
		w.start(lost, func(c *server.Config) { c.NodeID = id(9) })
		leader := w.leader()
		w.join(lost, leader)
		w.waitForGroup(leader, map[int]string{1: "2 3 9", 2: "1 3 9", 3: "1 2 9"}[lost])
		w.wantGet(lost, "key", consistent(), "v")
		w.waitForEqualStates(1, 2, 3)
	})
}

func TestServerWithNewAddress(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.mustPut(1, "key", "v")
		moved := w.follower()
		w.close(moved)
		w.mustPut(w.leader(), "key", "w")
		w.copyFiles(moved, 7, dataDir)
		w.start(7, func(c *server.Config) {
			c.NodeName = "s" + string(rune('0'+moved))
			c.NodeID = id(moved)
		})
		w.waitFor(3*time.Minute, "the new address", func() bool {
			peers, err := w.server(w.leader()).RaftPeers(w.Context(), api.QueryOptions{})
			return err == nil && slices.Contains(peers, addr(7).String()+":8300") && len(peers) == 3
		})
		w.wantGet(7, "key", consistent(), "w")
		w.waitForEqualStates(slices.Collect(maps.Keys(w.servers))...)
	})
}

// TestAllServersWithNewAddresses restarts a whole cluster under other addresses, as containers do.
// All addresses in the raft group are outdated, and there is no leader to change them.
func TestAllServersWithNewAddresses(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.mustPut(1, "key", "v")
		for i := 1; i <= 3; i++ {
			w.close(i)
		}
		for i := 1; i <= 3; i++ {
			w.copyFiles(i, i+3, dataDir)
			w.start(i+3, func(c *server.Config) {
				c.NodeName = fmt.Sprintf("s%d", i)
				c.NodeID = id(i)
			})
		}
		for i := 5; i <= 6; i++ {
			if _, err := w.server(i).Join(w.Context(), []string{addr(4).String()}); err != nil {
				w.Fatal(err)
			}
		}
		w.wantGet(w.leader(), "key", consistent(), "v")
		w.waitFor(time.Minute, "the new addresses", func() bool {
			peers, err := w.server(w.leader()).RaftPeers(w.Context(), api.QueryOptions{})
			return err == nil && slices.Equal(peers, []string{"10.0.0.4:8300", "10.0.0.5:8300", "10.0.0.6:8300"})
		})
	})
}

func TestClustersDoNotMerge(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.start(2)
		w.leader()
		time.Sleep(10 * time.Second)
		w.mustPut(1, "key", "one")
		w.mustPut(2, "key", "two")
		_, err := w.server(2).Join(w.Context(), []string{addr(1).String()})
		if err == nil || !strings.Contains(err.Error(), "belongs to cluster") {
			w.Errorf("Join() = %v, want \"belongs to cluster\"", err)
		}
		time.Sleep(2 * time.Minute)
		w.wantGet(1, "key", consistent(), "one")
		w.wantGet(2, "key", consistent(), "two")
		if w.groupIDs(1) != "1" || w.groupIDs(2) != "2" {
			w.Errorf("raft groups = %q and %q, want 1 and 2", w.groupIDs(1), w.groupIDs(2))
		}
	})
}

func TestAgentOfOtherDatacenterIsRefused(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.start(2, func(c *server.Config) { c.Datacenter = "dc2" })
		_, err := w.server(2).Join(w.Context(), []string{addr(1).String()})
		if err == nil || !strings.Contains(err.Error(), "wrong datacenter") {
			w.Errorf("Join() = %v, want \"wrong datacenter\"", err)
		}
		time.Sleep(5 * time.Second)
		if n := len(w.server(1).Members()); n != 1 {
			w.Errorf("Members() has %d members, want 1", n)
		}
	})
}

// Two servers that consider each other the leader must not forward a request back and forth.
func TestForwardedRequestIsNotForwardedAgain(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		follower := w.follower()
		client := rpc.NewClient()
		for _, o := range []api.QueryOptions{{}, consistent()} {
			_, err := rpc.Call[api.KVResponse](w.Context(), client, addr(follower).String()+":8300", "Forwarded.KV.Get",
				api.KVRequest{Key: "k", QueryOptions: o})
			if fault.Of(err) != fault.NotLeader {
				w.Errorf("Forwarded.KV.Get on a follower with %+v = %v: %v; want fault.NotLeader", o, fault.Of(err), err)
			}
		}
		if _, err := rpc.Call[api.KVResponse](w.Context(), client, addr(follower).String()+":8300", "Forwarded.KV.Get",
			api.KVRequest{Key: "k", QueryOptions: stale()}); err != nil {
			w.Errorf("forwarded stale read = %v, want success", err)
		}
		servers, err := rpc.Call[[]consensus.Server](w.Context(), client, addr(follower).String()+":8300",
			"Raft.Group", struct{}{})
		if err != nil || len(servers) != 3 {
			w.Errorf("Raft.Group = %v, %v; want three servers", servers, err)
		}
		if err := client.Close(); err != nil {
			w.Error(err)
		}
	})
}

func TestStartSucceedsAfterFailedStart(t *testing.T) {
	for _, port := range []string{"8300", "8301"} {
		inWorld(t, 1, func(w *world) {
			l, err := w.machine(1).Stack().Listen(w.Context(), "tcp", "10.0.0.1:"+port)
			if err != nil {
				w.Fatal(err)
			}
			if _, err := server.New(w.Context(), w.config(1)); err == nil || !strings.Contains(err.Error(), "10.0.0.1:"+port) {
				w.Errorf("New() with port %s in use = %v, want an error that names the address", port, err)
			}
			if err := l.Close(); err != nil {
				w.Error(err)
			}
			w.start(1)
			w.leader()
		})
	}
}

func TestStatsReportACLs(t *testing.T) {
	for enabled, want := range map[bool]string{false: "disabled", true: "enabled"} {
		inWorld(t, 1, func(w *world) {
			s := w.start(1, func(c *server.Config) { c.ACL.Enabled = enabled })
			if got := s.Stats()["consul"]["acl"]; got != want {
				w.Errorf("Stats() with ACL.Enabled = %t has acl = %q, want %q", enabled, got, want)
			}
		})
	}
}

func TestStatusAndStats(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		leader := w.leader()
		for i := 1; i <= 3; i++ {
			a, err := w.server(i).RaftLeader(context.Background(), api.QueryOptions{})
			if err != nil || a != addr(leader).String()+":8300" {
				w.Errorf("RaftLeader() on server %d = %q, %v; want server %d", i, a, err, leader)
			}
			if _, err := w.server(i).RaftLeader(context.Background(),
				api.QueryOptions{Datacenter: "dc2"}); err == nil || err.Error() != fault.TextNoPath {
				w.Errorf("RaftLeader() of another datacenter = %v, want %q", err, fault.TextNoPath)
			}
			s := w.server(i).Stats()
			for section, key := range map[string]string{"raft": "commit_index", "serf_lan": "members",
				"consul": "leader_addr", "runtime": "goroutines", "build": "version"} {
				if s[section][key] == "" {
					w.Errorf("Stats() on server %d = %v, want a value for %s/%s", i, s, section, key)
				}
			}
			if got := s["consul"]["leader"] == "true"; got != (i == leader) {
				w.Errorf("Stats() on server %d has leader = %v, want %v", i, got, i == leader)
			}
		}
	})
}

// The server that creates the group has the highest ID, and sees more servers than it expects.
func TestOnlyTheLastServerExpects(t *testing.T) {
	inWorld(t, 0, func(w *world) {
		w.start(1)
		for i := 2; i <= 4; i++ {
			w.start(i)
			w.join(i, 1)
		}
		time.Sleep(time.Second)
		w.start(5, func(c *server.Config) { c.BootstrapExpect = 3 })
		w.join(5, 1)
		leader := w.leader()
		w.waitFor(time.Minute, "five servers", func() bool { return w.groupSize(leader) == 5 })
	})
}
