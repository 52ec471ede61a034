package server_test

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/server"
	"tribune/internal/testenv"
)

// catalog describes a server's catalog: one line for each node, with its address, checks and services.
func (w *world) catalog(i int) string {
	w.Helper()
	nodes, err := w.server(i).Nodes(w.Context(), api.CatalogRequest{QueryOptions: stale()})
	if err != nil {
		w.Fatal(err)
	}
	var lines []string
	for _, n := range nodes.Items {
		line := n.Node + "@" + n.Address
		checks, err := w.server(i).NodeChecks(w.Context(), api.CatalogRequest{Node: n.Node, QueryOptions: stale()})
		if err != nil {
			w.Fatal(err)
		}
		for _, c := range checks.Items {
			line += " " + c.CheckID + "=" + c.Status
		}
		services, err := w.server(i).NodeServices(w.Context(), api.CatalogRequest{Node: n.Node, QueryOptions: stale()})
		if err != nil {
			w.Fatal(err)
		}
		for _, s := range services.Services {
			line += fmt.Sprintf(" %s:%d", s.Service, s.Port)
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func (w *world) waitForCatalog(i int, want ...string) {
	w.Helper()
	var got string
	for start := time.Now(); time.Since(start) < 2*time.Minute; time.Sleep(100 * time.Millisecond) {
		if got = w.catalog(i); got == strings.Join(want, "\n") {
			return
		}
	}
	w.Fatalf("the catalog of server %d is\n%s\nwant\n%s", i, got, strings.Join(want, "\n"))
}

// TestMembersInCatalog checks the catalog as servers join, the leader fails and returns, and a follower
// leaves.
func TestMembersInCatalog(t *testing.T) {
	const alive, failed = " serfHealth=passing consul:8300", " serfHealth=critical consul:8300"
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.waitForCatalog(1, "s1@10.0.0.1"+alive, "s2@10.0.0.2"+alive, "s3@10.0.0.3"+alive)
		oldLeader := w.leader()
		w.close(oldLeader)
		newLeader := w.leader()
		var want []string
		for i := 1; i <= 3; i++ {
			line := fmt.Sprintf("s%d@10.0.0.%d", i, i)
			if i == oldLeader {
				want = append(want, line+failed)
			} else {
				want = append(want, line+alive)
			}
		}
		w.waitForCatalog(newLeader, want...)
		w.start(oldLeader)
		w.join(oldLeader, newLeader)
		w.waitForCatalog(newLeader, "s1@10.0.0.1"+alive, "s2@10.0.0.2"+alive, "s3@10.0.0.3"+alive)
		follower := w.follower()
		if err := w.server(follower).Leave(w.Context()); err != nil {
			w.Fatal(err)
		}
		w.close(follower)
		want = nil
		for i := 1; i <= 3; i++ {
			if i != follower {
				want = append(want, fmt.Sprintf("s%d@10.0.0.%d", i, i)+alive)
			}
		}
		w.waitForCatalog(w.leader(), want...)
	})
}

// TestMemberWithNewIDKeepsName: a server returns with an empty disk before it is considered failed.
func TestMemberWithNewIDKeepsName(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		const alive = " serfHealth=passing consul:8300"
		w.waitForCatalog(1, "s1@10.0.0.1"+alive, "s2@10.0.0.2"+alive, "s3@10.0.0.3"+alive)
		follower := w.follower()
		w.close(follower)
		w.start(follower, func(c *server.Config) {
			c.NodeID = id(9)
			c.DataDir = w.T.TempDir()
		})
		w.join(follower, w.leader(follower))
		w.waitFor(3*time.Minute, "the new ID in the catalog", func() bool {
			resp, err := w.server(w.leader()).NodeServices(w.Context(),
				api.CatalogRequest{Node: fmt.Sprintf("s%d", follower)})
			return err == nil && resp.Node != nil && resp.Node.ID == id(9) && len(resp.Services) == 1
		})
	})
}

// TestLongLeaveKeepsNodeWhoseNameDiffersInCase: an agent returns under a name that differs only in
// case, which makes it a new member for gossip.
func TestLongLeaveKeepsNodeWhoseNameDiffersInCase(t *testing.T) {
	testenv.Long(t)
	for name, nodeID := range map[string]string{"with its ID": id(3), "with another ID": id(9)} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				w.startCluster(3)
				const alive = " serfHealth=passing consul:8300"
				w.waitForCatalog(1, "s1@10.0.0.1"+alive, "s2@10.0.0.2"+alive, "s3@10.0.0.3"+alive)
				if err := w.server(3).Leave(w.Context()); err != nil {
					w.Fatal(err)
				}
				w.close(3)
				w.start(3, func(c *server.Config) {
					c.NodeName = "S3"
					c.NodeID = nodeID
					c.DataDir = w.T.TempDir()
				})
				w.join(3, w.leader(3))
				w.waitForCatalog(1, "S3@10.0.0.3"+alive, "s1@10.0.0.1"+alive, "s2@10.0.0.2"+alive)
				leader := w.leader()
				web := api.RegisterRequest{Node: "S3", SkipNodeUpdate: true, Service: &api.NodeService{Service: "web", Port: 80}}
				if _, err := w.server(leader).Register(w.Context(), web); err != nil {
					w.Fatal(err)
				}
				time.Sleep(5 * time.Minute)
				w.waitForCatalog(1, "S3@10.0.0.3"+alive+" web:80", "s1@10.0.0.1"+alive, "s2@10.0.0.2"+alive)
			})
		})
	}
}

// Of two agents whose names differ only in case, the first keeps its catalog entry. The conflict is logged once.
func TestAgentsWhoseNamesDifferInCase(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		var output strings.Builder
		s := w.start(1, func(c *server.Config) { c.Logger = slog.New(slog.NewTextHandler(&output, nil)) })
		w.leader()
		w.start(2, func(c *server.Config) { c.NodeName, c.BootstrapExpect = "db", 0 })
		w.join(2, 1)
		const alive = " serfHealth=passing consul:8300"
		w.waitForCatalog(1, "db@10.0.0.2"+alive, "s1@10.0.0.1"+alive)
		if _, err := s.Register(w.Context(), api.RegisterRequest{Node: "db", SkipNodeUpdate: true,
			Service: &api.NodeService{Service: "web", Port: 80}}); err != nil {
			w.Fatal(err)
		}
		w.start(3, func(c *server.Config) { c.NodeName, c.BootstrapExpect = "DB", 0 })
		w.join(3, 1)
		time.Sleep(5 * time.Minute)
		w.waitForCatalog(1, "db@10.0.0.2"+alive+" web:80", "s1@10.0.0.1"+alive)
		if n := strings.Count(output.String(), "is excluded from the catalog"); n != 1 {
			w.Errorf("the conflict was logged %d times, want once:\n%s", n, output.String())
		}
	})
}

func TestRegister(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		follower := w.follower()
		web := api.RegisterRequest{Node: "ext", Address: "192.0.2.1", Service: &api.NodeService{Service: "web",
			Port: 80}, Checks: []api.HealthCheck{{Name: "ping", Status: "passing", ServiceID: "web"}}}
		for _, c := range []struct {
			name string
			r    api.RegisterRequest
			want string
		}{
			{"complete", web, ""},
			{"no node", api.RegisterRequest{Address: "192.0.2.1"}, "Must provide node"},
			{"no address", api.RegisterRequest{Node: "x"}, "Must provide address if SkipNodeUpdate is not set"},
			{"a service without a name", api.RegisterRequest{Node: "x", Address: "a",
				Service: &api.NodeService{ID: "i"}}, "Must provide service name (Service.Service) when service ID is provided"},
			{"a check of a missing service", api.RegisterRequest{Node: "x", Address: "a",
				Check: &api.HealthCheck{Name: "c", ServiceID: "none"}}, "Unknown service ID 'none' for check ID 'c'"},
			{"a check of another node", api.RegisterRequest{Node: "x", Address: "a", Check: &api.HealthCheck{Name: "c",
				Node: "ext"}}, "Node 'ext' for check 'c' doesn't match register request node 'x'"},
			{"a custom status", api.RegisterRequest{Node: "x", Address: "a", Check: &api.HealthCheck{Name: "c",
				Status: "fine"}}, ""},
		} {
			_, err := w.server(follower).Register(w.Context(), c.r)
			if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				w.Errorf("Register(%s) = %v, want %q", c.name, err, c.want)
			}
		}
		found, err := w.server(follower).HealthOfService(w.Context(), api.CatalogRequest{Service: "web", Passing: true,
			QueryOptions: consistent()})
		if err != nil || len(found.Items) != 1 || found.Items[0].Node.Datacenter != "dc1" ||
			found.Items[0].Checks[0].CheckID != "ping" {
			w.Errorf("HealthOfService() = %+v, %v; want one instance in dc1 with the check ping", found, err)
		}
		o := consistent()
		o.Filter = `Node.Address == "192.0.2.1" and Service.Port != 80`
		if found, err := w.server(follower).HealthOfService(w.Context(), api.CatalogRequest{Service: "web",
			QueryOptions: o}); err != nil || len(found.Items) != 0 {
			w.Errorf("HealthOfService() with a filter = %+v, %v; want none", found, err)
		}
		o.Filter = "nonsense ("
		if _, err := w.server(follower).HealthOfService(w.Context(), api.CatalogRequest{Service: "web",
			QueryOptions: o}); err == nil || !strings.Contains(err.Error(), "Failed to create boolean expression evaluator") {
			w.Errorf("HealthOfService() with an invalid filter = %v, want the parser's error", err)
		}
		if _, err := w.server(follower).Deregister(w.Context(), api.DeregisterRequest{Node: "EXT"}); err != nil {
			w.Error(err)
		}
		w.waitForEqualStates(1, 2, 3)
		if s := w.catalog(follower); strings.Contains(s, "ext@") {
			w.Errorf("catalog after Deregister(EXT):\n%s\nwant no node ext", s)
		}
	})
}

// TestBriefResponsesOmitPassingChecks queries each server, to cover forwarded requests too.
func TestBriefResponsesOmitPassingChecks(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		s := w.server(1)
		if _, err := s.Register(w.Context(), api.RegisterRequest{Node: "a", Address: "192.0.2.1",
			Service: &api.NodeService{Service: "web"}, Checks: []api.HealthCheck{
				{CheckID: "one", Name: "one", Status: api.HealthPassing, ServiceID: "web"},
				{CheckID: "two", Name: "two", Status: api.HealthWarning, ServiceID: "web"},
			}}); err != nil {
			w.Fatal(err)
		}
		if _, err := s.QueryApply(w.Context(), api.QueryApplyRequest{Op: api.QueryCreate,
			Query: api.PreparedQuery{Name: "q", Service: api.ServiceQuery{Service: "web"}}}); err != nil {
			w.Fatal(err)
		}
		checks := func(found []api.CheckServiceNode) (ids string) {
			for _, n := range found {
				for _, c := range n.Checks {
					ids += " " + c.CheckID
				}
			}
			return ids
		}
		for i := 1; i <= 3; i++ {
			for brief, want := range map[bool]string{false: " one two", true: " two"} {
				list, err := w.server(i).HealthOfService(w.Context(), api.CatalogRequest{Service: "web", Brief: brief,
					QueryOptions: consistent()})
				if got := checks(list.Items); err != nil || got != want {
					w.Errorf("HealthOfService() on server %d, brief %t: checks%s, %v; want%s", i, brief, got, err, want)
				}
				resp, err := w.server(i).QueryExecute(w.Context(),
					api.QueryExecuteRequest{QueryIDOrName: "q", Brief: brief, QueryOptions: consistent()})
				if got := checks(resp.Nodes); err != nil || got != want {
					w.Errorf("QueryExecute() on server %d, brief %t: checks%s, %v; want%s", i, brief, got, err, want)
				}
			}
		}
	})
}

// A new leader may not know all members yet. It must not remove an unknown node from the catalog, and marks
// it critical only after a grace period (found by services.yaml, seed 22).
func TestNewLeaderKeepsUnknownNodes(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		s := w.start(1)
		w.leader()
		status := func() string {
			resp, err := s.NodeChecks(w.Context(), api.CatalogRequest{Node: "unknown"})
			if err != nil || len(resp.Items) != 1 {
				return fmt.Sprint(len(resp.Items), " checks, ", err)
			}
			return resp.Items[0].Status
		}
		r := api.RegisterRequest{Node: "unknown", Address: "10.0.0.9",
			Check: &api.HealthCheck{CheckID: api.SerfCheckID, Name: api.SerfCheckName, Status: api.HealthPassing}}
		if _, err := s.Register(w.Context(), r); err != nil {
			w.Fatal(err)
		}
		time.Sleep(50 * time.Second)
		if got := status(); got != api.HealthPassing {
			w.Errorf("serfHealth after 50s = %s, want passing", got)
		}
		time.Sleep(90 * time.Second)
		if got := status(); got != api.HealthCritical {
			w.Errorf("serfHealth after 140s without gossip = %s, want critical", got)
		}
	})
}
