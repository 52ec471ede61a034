package server_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/server"
	"tribune/internal/testenv"
)

// registerExternal registers the service web on an external node. Its check has the given status, and a
// DeregisterCriticalServiceAfter of four minutes.
func (w *world) registerExternal(i int, node, status string) {
	w.Helper()
	c := api.HealthCheck{CheckID: "up", ServiceID: "web", Status: status}
	c.Definition.DeregisterCriticalServiceAfter = api.Duration(4 * time.Minute)
	r := api.RegisterRequest{Node: node, Address: "192.0.2.1", Service: &api.NodeService{Service: "web"}, Check: &c}
	if _, err := w.server(i).Register(w.Context(), r); err != nil {
		w.Fatal(err)
	}
}

// webNodes lists the nodes with the service web.
func (w *world) webNodes(i int) string {
	w.Helper()
	resp, err := w.server(i).ServiceNodes(w.Context(), api.CatalogRequest{Service: "web", QueryOptions: consistent()})
	if err != nil {
		w.Fatal(err)
	}
	var list []string
	for _, instance := range resp.Items {
		list = append(list, instance.Node)
	}
	return strings.Join(list, " ")
}

// TestLongExternalServiceIsRemovedWhenCriticalForTooLong changes the leader half-way: the time that the
// check was critical under the first leader must count.
func TestLongExternalServiceIsRemovedWhenCriticalForTooLong(t *testing.T) {
	testenv.Long(t)
	inWorld(t, 3, func(w *world) {
		reapServices := func(c *server.Config) { c.ReapServices = true }
		for i := 1; i <= 3; i++ {
			w.start(i, reapServices)
		}
		w.join(2, 1)
		w.join(3, 1)
		leader := w.leader()
		w.registerExternal(leader, "dead", api.HealthCritical)
		w.registerExternal(leader, "healthy", api.HealthPassing)
		w.registerExternal(leader, "flapping", api.HealthCritical)
		start := time.Now()
		time.Sleep(2 * time.Minute)
		w.registerExternal(leader, "flapping", api.HealthPassing)
		w.registerExternal(leader, "flapping", api.HealthCritical)
		w.close(leader)
		leader = w.leader()
		for time.Since(start) < 4*time.Minute-time.Second {
			if got := w.webNodes(leader); got != "dead flapping healthy" {
				w.Fatalf("nodes with the service after %v = %q, want all three", time.Since(start), got)
			}
			time.Sleep(5 * time.Second)
		}
		w.waitFor(75*time.Second, "removal of the dead service", func() bool {
			return w.webNodes(leader) == "flapping healthy"
		})
		if resp, err := w.server(leader).NodeServices(w.Context(), api.CatalogRequest{Node: "dead"}); err != nil ||
			resp.Node == nil {
			w.Errorf("NodeServices(dead) = %+v, %v; want the node to remain", resp, err)
		}
		w.waitFor(3*time.Minute, "removal of the flapping service", func() bool {
			return w.webNodes(leader) == "healthy"
		})
		if took := time.Since(start); took < 6*time.Minute {
			w.Errorf("a flapping service was removed after %v, want at least 6m", took)
		}
		time.Sleep(10 * time.Minute)
		if got := w.webNodes(leader); got != "healthy" {
			w.Errorf("nodes with the service at the end = %q, want only healthy", got)
		}
	})
}

func TestExternalServicesStayByDefault(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.leader()
		w.registerExternal(1, "dead", api.HealthCritical)
		time.Sleep(time.Hour)
		if got := w.webNodes(1); got != "dead" {
			w.Errorf("nodes with the service = %q, want \"dead\"", got)
		}
	})
}

// checkStatuses returns the status of a node's check "up", as reported by each of the four endpoints that list checks.
func (w *world) checkStatuses(i int, node, state string, effective bool) string {
	r := api.CatalogRequest{Node: node, Service: "web", State: state, Effective: effective}
	var found []string
	add := func(name string, checks []api.HealthCheck, err error) {
		for _, c := range checks {
			if c.CheckID == "up" && err == nil {
				found = append(found, name+" "+c.Status)
			}
		}
	}
	resp, err := w.server(i).ChecksInState(w.Context(), r)
	add("state", resp.Items, err)
	resp, err = w.server(i).ServiceChecks(w.Context(), r)
	add("service", resp.Items, err)
	resp, err = w.server(i).NodeChecks(w.Context(), r)
	add("node", resp.Items, err)
	h, err := w.server(i).HealthOfService(w.Context(), r)
	if err == nil && len(h.Items) == 1 {
		add("health", h.Items[0].Checks, nil)
	}
	return strings.Join(found, ", ")
}

func TestTransactionBringsBackDeadNodeAsCritical(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		victim := w.follower()
		node := "s" + string(rune('0'+victim))
		w.waitForNode(w.leader(), node)
		w.close(victim)
		time.Sleep(2 * time.Minute)
		leader := w.server(w.leader())
		if _, err := leader.Deregister(w.Context(), api.DeregisterRequest{Node: node}); err != nil {
			w.Fatal(err)
		}
		set := api.TxnOp{Node: &api.TxnNodeOp{Verb: api.TxnSet, Node: api.Node{Node: node, Address: "10.0.9.9"}}}
		if resp, err := leader.TxnApply(w.Context(), api.TxnRequest{Ops: []api.TxnOp{set}}); err != nil || len(resp.Errors) > 0 {
			w.Fatalf("TxnApply = %+v, %v; want success", resp, err)
		}
		time.Sleep(time.Second)
		critical, err := leader.ChecksInState(w.Context(), api.CatalogRequest{State: api.HealthCritical})
		if err != nil || len(critical.Items) != 1 {
			w.Errorf("a second after the transaction, the critical checks = %+v, %v; want serfHealth of %s", critical.Items, err, node)
		}
	})
}

// TestEffectiveStatusOnDeadAgent stops a server with a passing service. Requests with Effective set must then
// report its check as critical, while the stored status stays passing.
func TestEffectiveStatusOnDeadAgent(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		w.waitForNode(w.leader(), "s1")
		victim := w.follower()
		node := "s" + string(rune('0'+victim))
		w.waitForNode(w.leader(), node)
		_, err := w.server(w.leader()).Register(w.Context(), api.RegisterRequest{
			Node: node, SkipNodeUpdate: true, Service: &api.NodeService{Service: "web"},
			Check: &api.HealthCheck{CheckID: "up", ServiceID: "web", Status: api.HealthPassing, Output: "fine"},
		})
		if err != nil {
			w.Fatal(err)
		}
		leader := w.leader()
		statuses := func(state string, effective bool) string { return w.checkStatuses(leader, node, state, effective) }
		const passing, critical = "state passing, service passing, node passing, " +
			"health passing", "state critical, service critical, node critical, health critical"
		if got := statuses("passing", true); got != passing {
			w.Errorf("effective statuses while the agent is alive = %s, want %s", got, passing)
		}
		blockingResult := make(chan string, 1)
		initial, err := w.server(leader).ChecksInState(w.Context(),
			api.CatalogRequest{State: "passing", Effective: true})
		if err != nil {
			w.Fatal(err)
		}
		w.close(victim)
		leader = w.leader()
		go func() {
			resp, err := w.server(leader).ChecksInState(w.Context(),
				api.CatalogRequest{State: "passing", Effective: true,
					QueryOptions: api.QueryOptions{MinQueryIndex: initial.Index, MaxQueryTime: 5 * time.Minute}})
			if err != nil {
				w.Error(err)
			}
			found := ""
			for _, c := range resp.Items {
				found += c.CheckID + " "
			}
			blockingResult <- found
		}()
		w.waitFor(2*time.Minute, "a critical serfHealth in the catalog", func() bool {
			return strings.Contains(w.catalog(leader), node+"@10.0.0."+node[1:]+" serfHealth=critical")
		})
		if got := statuses("passing", false); got != passing {
			w.Errorf("stored statuses = %s, want %s", got, passing)
		}
		if got := statuses("critical", true); got != critical {
			w.Errorf("effective statuses = %s, want %s", got, critical)
		}
		if got := statuses("passing", false); got != passing {
			w.Errorf("stored statuses after reading the effective ones = %s, want %s", got, passing)
		}
		if got := statuses("any", true); got != critical {
			w.Errorf("effective statuses for the state \"any\" = %s, want %s", got, critical)
		}
		if got := statuses("passing", true); strings.Contains(got, "state") {
			w.Errorf("effective statuses for the state \"passing\" = %s, want no result from ChecksInState", got)
		}
		if found := <-blockingResult; strings.Contains(found, "up") {
			w.Errorf("the blocking query returned %q, want no check \"up\"", found)
		}
	})
}

func TestServicesWithFilter(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.start(1)
		w.leader()
		w.waitForNode(1, "s1")
		for _, n := range []struct{ node, service, tag, rack string }{{"n1", "web", "v1", "a"},
			{"n2", "web", "v2", "b"}, {"n3", "db", "v1", "b"}} {
			_, err := w.server(1).Register(w.Context(), api.RegisterRequest{Node: n.node, Address: "192.0.2.1",
				NodeMeta: map[string]string{"rack": n.rack}, Service: &api.NodeService{Service: n.service, Tags: []string{n.tag}}})
			if err != nil {
				w.Fatal(err)
			}
		}
		for filter, want := range map[string]string{
			`ServiceName == web`:                    "map[web:[v1 v2]]",
			`v1 in ServiceTags`:                     "map[db:[v1] web:[v1]]",
			`NodeMeta.rack == b and Node != n3`:     "map[web:[v2]]",
			`ServiceName matches "^(db|consul)$"`:   "map[consul:[] db:[v1]]",
			`ServicePort == 9`:                      "map[]",
			`ServiceMeta is empty and Node == "n3"`: "map[db:[v1]]",
		} {
			resp, err := w.server(1).Services(w.Context(),
				api.CatalogRequest{QueryOptions: api.QueryOptions{Filter: filter}})
			if got := fmt.Sprint(resp.Services); err != nil || got != want {
				w.Errorf("Services(filter %s) = %s, %v; want %s", filter, got, err, want)
			}
		}
		for filter, want := range map[string]string{"(": "Failed to create boolean expression evaluator",
			`Nothing == "1"`: "Nothing"} {
			if _, err := w.server(1).Services(w.Context(),
				api.CatalogRequest{QueryOptions: api.QueryOptions{Filter: filter}}); err == nil ||
				!strings.Contains(err.Error(), want) {
				w.Errorf("Services(filter %s) = %v, want an error with %q", filter, err, want)
			}
		}
	})
}
