package agent_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/config"
)

// placement returns "A of B", where A are the nodes with instances of a service and B are all nodes.
// If a request fails, it returns the text of the errors.
func placement(c *capi.Client, service string) string {
	instances, _, err := c.Catalog().Service(service, "", nil)
	nodes, _, nerr := c.Catalog().Nodes(nil)
	if err != nil || nerr != nil {
		return fmt.Sprint(err, nerr)
	}
	var hosting, all []string
	for _, i := range instances {
		hosting = append(hosting, i.Node)
	}
	for _, n := range nodes {
		all = append(all, n.Node)
	}
	return strings.Join(hosting, " ") + " of " + strings.Join(all, " ")
}

func withIdentity(name, id string) func(*config.Config) {
	return func(c *config.Config) { c.NodeName, c.NodeID = name, id }
}

// wantStable waits until the placement of the service web is want, and checks that it stays so for the duration.
// It also checks that no node is deregistered and registered again in that time.
func (w world) wantStable(duration time.Duration, c *capi.Client, want string) {
	w.Helper()
	w.eventually(time.Minute, func() error {
		if got := placement(c, "web"); got != want {
			return fmt.Errorf("placement = %q, want %q", got, want)
		}
		return nil
	})
	nodes, _, err := c.Catalog().Nodes(nil)
	if err != nil {
		w.Fatal(err)
	}
	for start := time.Now(); time.Since(start) < duration; time.Sleep(7 * time.Second) {
		if got := placement(c, "web"); got != want {
			w.Fatalf("placement after %v = %q, want %q", time.Since(start), got, want)
		}
	}
	after, _, err := c.Catalog().Nodes(nil)
	for i := range after {
		if err == nil && after[i].CreateIndex != nodes[i].CreateIndex {
			w.Errorf("Nodes(): CreateIndex of %s = %d, want %d: the node was deregistered in between",
				after[i].Node, after[i].CreateIndex, nodes[i].CreateIndex)
		}
	}
}

const webService = `{"Name": "web", "Port": 80}`

// The renamed agent keeps its data directory, and so its ID.
func TestRenamedAgentKeepsServices(t *testing.T) {
	inWorld(t, func(w world) {
		machines, servers := w.startServers(1)
		defer w.close(servers[0])
		c := machines[0].client(servers[0])
		m := w.machine(9)
		a := m.start(joinServers(1, false), withIdentity("old", ""))
		m.waitReady(a)
		m.wantBody(a, "PUT", "/v1/agent/service/register", webService, "")
		w.wantStable(time.Minute, c, "old of m1 old")
		w.close(a)
		a = m.start(joinServers(1, false), withIdentity("new", ""))
		defer w.close(a)
		w.wantStable(20*time.Minute, c, "new of m1 new")
	})
}

// A second agent with the same ID is registered only after the first one has stopped.
func TestDuplicateIDDoesNotReplaceOriginal(t *testing.T) {
	const id = "0c0c0c0c-0c0c-0c0c-0c0c-0c0c0c0c0c0c"
	inWorld(t, func(w world) {
		machines, servers := w.startServers(1)
		defer w.close(servers[0])
		c := machines[0].client(servers[0])
		first, second := w.machine(8), w.machine(9)
		a := first.start(joinServers(1, false), withIdentity("original", id))
		first.waitReady(a)
		first.wantBody(a, "PUT", "/v1/agent/service/register", webService, "")
		w.wantStable(time.Minute, c, "original of m1 original")
		b := second.start(joinServers(1, false), withIdentity("duplicate", id))
		defer w.close(b)
		second.waitReady(b)
		second.wantBody(b, "PUT", "/v1/agent/service/register", webService, "")
		w.wantStable(20*time.Minute, c, "original of m1 original")
		w.close(a)
		w.eventually(5*time.Minute, func() error {
			if got := placement(c, "web"); got != "duplicate of duplicate m1" {
				return fmt.Errorf("placement after the original stopped = %q, want \"duplicate of duplicate m1\"", got)
			}
			return nil
		})
		w.wantStable(20*time.Minute, c, "duplicate of duplicate m1")
	})
}

// The rebuilt agent has an empty disk, and so a new ID.
func TestRebuiltAgentTakesOverName(t *testing.T) {
	inWorld(t, func(w world) {
		machines, servers := w.startServers(1)
		defer w.close(servers[0])
		c := machines[0].client(servers[0])
		m := w.machine(9)
		a := m.start(joinServers(1, false))
		m.waitReady(a)
		m.wantBody(a, "PUT", "/v1/agent/service/register", webService, "")
		w.wantStable(time.Minute, c, "m9 of m1 m9")
		w.close(a)
		w.must(m.disk.RemoveAll("/var"))
		a = m.start(joinServers(1, false))
		defer w.close(a)
		id := m.self(a).Config.NodeID
		w.eventually(5*time.Minute, func() error {
			n, _, err := c.Catalog().Node("m9", nil)
			if err == nil && (n == nil || n.Node.ID != id || len(n.Services) != 0) {
				err = fmt.Errorf("node m9 = %+v, want the ID %s and no services", n, id)
			}
			return err
		})
		m.wantBody(a, "PUT", "/v1/agent/service/register", webService, "")
		w.wantStable(20*time.Minute, c, "m9 of m1 m9")
	})
}
