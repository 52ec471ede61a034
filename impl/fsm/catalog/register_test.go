package catalog_test

import (
	"testing"

	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
)

// A registration cannot add a check to another node. Node names and IDs are case-insensitive.
func TestRegistrationChangesOnlyItsNode(t *testing.T) {
	s := newStore(t)
	requests := []api.RegisterRequest{
		{Node: "a", ID: "x", Address: "10.0.0.1", Service: &api.NodeService{Service: "web"}},
		{Node: "b", ID: "y", Address: "10.0.0.2", Service: &api.NodeService{Service: "web"}},
	}
	for i, r := range requests {
		if err := register(s, uint64(5+i), r); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		r    api.RegisterRequest
		want string
	}{
		{api.RegisterRequest{Node: "a", Address: "10.0.0.1", Check: &api.HealthCheck{Node: "b", CheckID: "k"}},
			"Node 'b' for check 'k' doesn't match register request node 'a'"},
		{api.RegisterRequest{Node: "a", Address: "10.0.0.1", Checks: []api.HealthCheck{{CheckID: "k"},
			{Node: "b", CheckID: "k", ServiceID: "web"}}}, "Node 'b' for check 'k' doesn't match register request node 'a'"},
		{api.RegisterRequest{Node: "A", ID: "X", Address: "10.0.0.1", Check: &api.HealthCheck{Node: "a",
			CheckID: "k", ServiceID: "web"}}, ""},
	} {
		err := register(s, 9, c.r)
		if c.want == "" && err != nil || c.want != "" && (err == nil || err.Error() != c.want) {
			t.Errorf("Register(%+v) = %v, want %q", c.r, err, c.want)
		}
	}
	_, nodes, err := catalog.Nodes(s.Read(), nil, nil)
	if err != nil || len(nodes) != 2 || nodes[0].ID != "x" || nodes[0].Node != "A" || nodes[0].CreateIndex != 5 {
		t.Errorf("Nodes() = %+v, %v; want two, the first named A with ID x and CreateIndex 5", nodes, err)
	}
	_, checks, err := catalog.ChecksInState(s.Read(), nil, api.HealthAny, nil)
	if err != nil || len(checks) != 1 || checks[0].Node != "A" || checks[0].ServiceName != "web" {
		t.Errorf("ChecksInState() = %+v, %v; want one check of web on A", checks, err)
	}
}

func TestNodeKeepsNameWhileAlive(t *testing.T) {
	serfCheck := func(status string) *api.HealthCheck {
		return &api.HealthCheck{CheckID: api.SerfCheckID, Status: status}
	}
	node := func(name, id string, check *api.HealthCheck) api.RegisterRequest {
		return api.RegisterRequest{Node: name, ID: id, Address: "10.0.0.1", Check: check}
	}
	for _, c := range []struct {
		name          string
		first, second api.RegisterRequest
		want          string
	}{
		{"same name and ID", node("a", "1", serfCheck("passing")), node("A", "1", nil), ""},
		{"another ID while it is alive", node("a", "1", serfCheck("passing")), node("A", "2", nil),
			`failed inserting node: Error while renaming Node ID: "2": ` + "Node name A is reserved by node 1 with name a (10.0.0.1)"},
		{"another ID when it is down", node("a", "1", serfCheck("critical")), node("a", "2", nil), ""},
		{"another ID for a node without a serf check", node("a", "1", nil), node("a", "2", nil), ""},
		{"an ID for a node that had none", node("a", "", serfCheck("passing")), node("a", "2", nil), ""},
		{"no ID for a node that has one", node("a", "1", serfCheck("passing")), node("a", "", nil), ""},
		{"another name", node("a", "1", nil), node("b", "1", nil), ""},
		{"another name while it is alive", node("a", "1", serfCheck("passing")), node("b", "1", nil),
			"Node ID 1 is in use by node a (10.0.0.1), which is alive; b needs an ID of its own"},
		{"another name when it is down", node("a", "1", serfCheck("critical")), node("b", "1", nil), ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newStore(t)
			if err := register(s, 5, c.first); err != nil {
				t.Fatal(err)
			}
			err := register(s, 6, c.second)
			if c.want != "" {
				if err == nil || err.Error() != c.want {
					t.Errorf("Register() = %v, want %s", err, c.want)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			_, found, err := catalog.Nodes(s.Read(), nil, nil)
			if err != nil || len(found) != 1 || found[0].Node != c.second.Node || found[0].CreateIndex != 5 {
				t.Errorf("Nodes() = %+v, %v; want only %s with CreateIndex 5", found, err, c.second.Node)
			}
		})
	}
}

// While gossip reports an agent as dead, a second node takes its name. The agent registers again before the leader
// marks it alive, and then the second node registers under a new name. Each must end up with only its own service.
func TestAgentReclaimsItsNodeName(t *testing.T) {
	s := newStore(t)
	service := func(node, id, name string) api.RegisterRequest {
		return api.RegisterRequest{Node: node, ID: id, Address: "10.0.0.1", Service: &api.NodeService{Service: name},
			Checks: []api.HealthCheck{{CheckID: name, ServiceID: name}, {CheckID: "disk"}}}
	}
	agent := service("a1", "1", "web")
	agent.Replace = true
	dead := agent
	dead.Check = &api.HealthCheck{CheckID: api.SerfCheckID, Status: api.HealthCritical}
	for i, r := range []api.RegisterRequest{dead, service("a1", "2", "db"), agent, service("b", "2", "db")} {
		if err := register(s, uint64(5+i), r); err != nil {
			t.Fatal(err)
		}
	}
	_, all, err := catalog.AllInstances(s.Read(), nil, nil)
	if err != nil || len(all) != 2 || all[0].Node+all[0].ServiceID != "a1web" || all[1].Node+all[1].ServiceID != "bdb" {
		t.Errorf("AllInstances() = %+v, %v; want web on a1 and db on b", all, err)
	}
	_, checks, err := catalog.ChecksOfNode(s.Read(), nil, "a1")
	if err != nil || len(checks) != 2 {
		t.Errorf("ChecksOfNode(a1) = %+v, %v; want two checks", checks, err)
	}
}

// A check is refused, and nothing changes, if its node or service would be missing when it is written.
func TestCheckNeedsItsNodeAndService(t *testing.T) {
	check := func(node, service string) *api.HealthCheck {
		return &api.HealthCheck{Node: node, CheckID: "k", ServiceID: service}
	}
	const noService = "Missing service registration"
	for _, c := range []struct {
		name string
		r    api.RegisterRequest
		want string
	}{
		{"service of a replaced node",
			api.RegisterRequest{Node: "a", ID: "2", Replace: true, Check: check("", "x\x00y")}, noService},
		{"service of a renamed node, with the same key",
			api.RegisterRequest{Node: "a\x00x", ID: "1", Check: check("", "y")}, noService},
		{"service ID that matches only under Unicode case folding",
			api.RegisterRequest{Node: "a", Service: &api.NodeService{Service: "s"}, Check: check("", "ſ")}, noService},
		{"node name that matches only under Unicode case folding",
			api.RegisterRequest{Node: "s", Check: check("ſ", "")}, "Node 'ſ' for check 'k' doesn't match register request node 's'"},
	} {
		t.Run(c.name, func(t *testing.T) {
			tx := newStore(t).Write()
			defer tx.Abort()
			old := api.RegisterRequest{Node: "a", ID: "1", Service: &api.NodeService{Service: "x\x00y"}}
			if _, err := catalog.Register(tx, 5, old); err != nil {
				t.Fatal(err)
			}
			if _, err := catalog.Register(tx, 6, c.r); err == nil || err.Error() != c.want {
				t.Errorf("Register() = %v, want %s", err, c.want)
			}
			if index, all, err := catalog.AllInstances(tx, nil, nil); err != nil || index != 5 || len(all) != 1 {
				t.Errorf("AllInstances() = %d, %+v, %v; want index 5 and one instance", index, all, err)
			}
		})
	}
}
