//go:build interop

package interop

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"
)

// register adds a node to the catalog, with a service instance unless service is empty, and with a
// check unless status is empty.
func register(t *testing.T, c cluster, node, address, service string, port int, status string, tags ...string) {
	t.Helper()
	r := &api.CatalogRegistration{Node: node, Address: address}
	if service != "" {
		r.Service = &api.AgentService{ID: service, Service: service, Port: port, Tags: tags}
	}
	if status != "" {
		r.Checks = api.HealthChecks{{Node: node, CheckID: service + "-up", Name: "up", ServiceID: service, Status: status}}
	}
	_, err := c.client.Catalog().Register(r, nil)
	must(t, err)
}

// deregister removes nodes from the catalog.
func deregister(t *testing.T, c cluster, nodes ...string) {
	t.Helper()
	for _, node := range nodes {
		_, err := c.client.Catalog().Deregister(&api.CatalogDeregistration{Node: node}, nil)
		must(t, err)
	}
}

// testCatalog covers the catalog, with nodes that have no agent.
func testCatalog(t *testing.T, c cluster) {
	client := c.client.Catalog()
	_, err := client.Register(&api.CatalogRegistration{
		Node: "db1", Address: "192.0.2.7", NodeMeta: map[string]string{"rack": "r1"},
		Service: &api.AgentService{ID: "pg-1", Service: "pg", Tags: []string{"primary", "v15"}, Port: 5432,
			Weights: api.AgentWeights{Passing: 5, Warning: 2}},
	}, nil)
	must(t, err)
	register(t, c, "db2", "192.0.2.8", "pg", 5433, "", "v15")
	defer deregister(t, c, "db1")
	if dcs, err := client.Datacenters(); err != nil || !slices.Equal(dcs, []string{"dc1"}) {
		t.Errorf("Datacenters() = %q, %v; want [dc1]", dcs, err)
	}
	if nodes, _, err := client.Nodes(&api.QueryOptions{NodeMeta: map[string]string{"rack": "r1"}}); err != nil ||
		len(nodes) != 1 || nodes[0].Node != "db1" {
		t.Errorf("Nodes(rack=r1) = %+v, %v; want db1", nodes, err)
	}
	if all, _, err := client.Services(nil); err != nil || !slices.Equal(all["pg"], []string{"primary", "v15"}) ||
		all["consul"] == nil {
		t.Errorf("Services() = %q, %v; want consul, and pg with its tags", all, err)
	}
	if found, _, err := client.Service("pg", "primary", nil); err != nil || len(found) != 1 ||
		found[0].ServicePort != 5432 || found[0].ServiceWeights.Passing != 5 {
		t.Errorf("Service(pg, primary) = %+v, %v; want one with port 5432 and weight 5", found, err)
	}
	if found, _, err := client.ServiceMultipleTags("pg", []string{"v15", "primary"}, nil); err != nil || len(found) != 1 {
		t.Errorf("ServiceMultipleTags(pg) = %+v, %v; want one instance", found, err)
	}
	if found, _, err := client.Service("pg", "", &api.QueryOptions{Filter: "ServicePort == 5433"}); err != nil ||
		len(found) != 1 || found[0].Node != "db2" {
		t.Errorf("Service(pg) with a filter = %+v, %v; want the instance on db2", found, err)
	}
	if node, _, err := client.Node("db1", nil); err != nil || node.Node.Address != "192.0.2.7" ||
		node.Services["pg-1"].Port != 5432 {
		t.Errorf("Node(db1) = %+v, %v; want the node with pg-1", node, err)
	}
	if list, _, err := client.NodeServiceList("db1", nil); err != nil || len(list.Services) != 1 ||
		list.Services[0].ID != "pg-1" {
		t.Errorf("NodeServiceList(db1) = %+v, %v; want pg-1", list, err)
	}
	_, meta, err := client.Service("pg", "", nil)
	must(t, err)
	result := make(chan string, 1)
	go func() {
		found, _, err := client.Service("pg", "", &api.QueryOptions{WaitIndex: meta.LastIndex, WaitTime: stepTimeout})
		result <- fmt.Sprint(len(found), err)
	}()
	deregister(t, c, "db2")
	if got := <-result; got != "1 <nil>" {
		t.Errorf("blocking Service(pg): count and error = %s, want 1 <nil>", got)
	}
}

// testHealth covers the health of nodes and services.
func testHealth(t *testing.T, c cluster) {
	register(t, c, "h1", "192.0.2.1", "shop", 80, api.HealthPassing, "v1")
	register(t, c, "h2", "192.0.2.2", "shop", 80, api.HealthCritical, "v1", "v2")
	defer deregister(t, c, "h1", "h2")
	client := c.client.Health()
	if found, _, err := client.Service("shop", "", false, nil); err != nil || len(found) != 2 {
		t.Errorf("Service(shop) = %+v, %v; want two instances", found, err)
	}
	if found, _, err := client.Service("shop", "v1", true, nil); err != nil || len(found) != 1 ||
		found[0].Node.Node != "h1" || found[0].Checks.AggregatedStatus() != api.HealthPassing {
		t.Errorf("Service(shop, v1, passing) = %+v, %v; want the passing instance on h1", found, err)
	}
	if found, _, err := client.ServiceMultipleTags("shop", []string{"v1", "v2"}, false, nil); err != nil ||
		len(found) != 1 || found[0].Node.Node != "h2" {
		t.Errorf("ServiceMultipleTags(shop) = %+v, %v; want the instance on h2", found, err)
	}
	if found, _, err := client.Node("h2", nil); err != nil || len(found) != 1 || found[0].Status != api.HealthCritical {
		t.Errorf("Node(h2) = %+v, %v; want one critical check", found, err)
	}
	if found, _, err := client.Checks("shop", nil); err != nil || len(found) != 2 {
		t.Errorf("Checks(shop) = %+v, %v; want two checks", found, err)
	}
	if found, _, err := client.State(api.HealthCritical, nil); err != nil || len(found) != 1 || found[0].Node != "h2" {
		t.Errorf("State(critical) = %+v, %v; want one check on h2", found, err)
	}
	if found, _, err := client.Service("consul", "", true,
		&api.QueryOptions{Filter: `Node.Node == "s1"`}); err != nil || len(found) != 1 {
		t.Errorf("Service(consul) with a filter = %+v, %v; want one", found, err)
	}
}

// awaitStatus waits until a service's instances have the wanted statuses in the server's catalog, such as
// "passing critical".
func (c cluster) awaitStatus(t *testing.T, service, want string) {
	t.Helper()
	eventually(t, service+" is "+want, func() error {
		found, _, err := c.server.Health().Service(service, "", false, nil)
		var got []string
		for _, e := range found {
			got = append(got, e.Checks.AggregatedStatus())
		}
		if err == nil && strings.Join(got, " ") != want {
			err = fmt.Errorf("Health().Service(%s): statuses = %q, want %q", service, got, want)
		}
		return err
	})
}

// testServices covers a service registered with its agent.
func testServices(t *testing.T, c cluster) {
	local := c.client.Agent()
	must(t, local.ServiceRegister(&api.AgentServiceRegistration{
		ID: "web-1", Name: "web", Port: 8080, Tags: []string{"v1"}, Meta: map[string]string{"team": "x"},
		Check: &api.AgentServiceCheck{CheckID: "web-alive", TTL: "1h"},
	}))
	c.awaitStatus(t, "web", api.HealthCritical)
	must(t, local.UpdateTTL("web-alive", "fine", api.HealthPassing))
	c.awaitStatus(t, "web", api.HealthPassing)
	s, meta, err := local.Service("web-1", nil)
	if err != nil || s.Port != 8080 || s.Meta["team"] != "x" || s.ContentHash == "" {
		t.Errorf("Service(web-1) = %+v, %v; want Port 8080, Meta[team] = x and a ContentHash", s, err)
	}
	result := make(chan string, 1)
	go func() {
		s, _, err := local.Service("web-1", &api.QueryOptions{WaitHash: meta.LastContentHash, WaitTime: stepTimeout})
		result <- fmt.Sprint(s.Port, err)
	}()
	must(t, local.ServiceRegister(&api.AgentServiceRegistration{ID: "web-1", Name: "web", Port: 8081,
		Check: &api.AgentServiceCheck{CheckID: "web-alive", TTL: "1h"}}))
	if got := <-result; got != "8081 <nil>" {
		t.Errorf("blocking Service(web-1): port and error = %s, want 8081 <nil>", got)
	}
	if all, err := local.ServicesWithFilter("Port == 8081"); err != nil || len(all) != 1 || all["web-1"] == nil {
		t.Errorf("ServicesWithFilter() = %+v, %v; want web-1", all, err)
	}
	if all, err := local.Services(); err != nil || len(all) != 1 {
		t.Errorf("Services() = %+v, %v; want one", all, err)
	}
	must(t, local.UpdateTTL("web-alive", "fine", api.HealthPassing))
	if status, info, err := local.AgentHealthServiceByID("web-1"); err != nil || status != api.HealthPassing ||
		info.Service.Port != 8081 {
		t.Errorf("AgentHealthServiceByID() = %s, %+v, %v; want passing with port 8081", status, info, err)
	}
	if status, infos, err := local.AgentHealthServiceByName("web"); err != nil || status != api.HealthPassing ||
		len(infos) != 1 {
		t.Errorf("AgentHealthServiceByName() = %s, %+v, %v; want one passing instance", status, infos, err)
	}
	must(t, local.ServiceDeregister("web-1"))
	c.awaitStatus(t, "web", "")
	if status, _, err := local.AgentHealthServiceByID("web-1"); err != nil || status != api.HealthCritical {
		t.Errorf("AgentHealthServiceByID() after deregistration = %s, %v; want critical", status, err)
	}
}
