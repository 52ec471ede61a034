//go:build interop

package interop

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/hashicorp/consul/api"
	"github.com/hashicorp/serf/serf"
)

// testAgentSelf covers an agent's information about itself, certificates, the operator endpoints, and a
// configuration reload.
func testAgentSelf(t *testing.T, c cluster) {
	local := c.client.Agent()
	self, err := local.Self()
	if err != nil || self["Config"]["Datacenter"] != "dc1" || self["Config"]["NodeName"] != "c1" ||
		self["Config"]["Server"] != false {
		t.Errorf("Self() = %v, %v; want the client agent c1 in dc1", self, err)
	}
	if name, err := local.NodeName(); err != nil || name != "c1" {
		t.Errorf("NodeName() = %q, %v; want c1", name, err)
	}
	if host, err := local.Host(); err != nil || host["Host"] == nil {
		t.Errorf("Host() = %v, %v; want a description of the host", host, err)
	}
	if version, err := local.Version(); err != nil || version["HumanVersion"] != self["Config"]["Version"] {
		t.Errorf("Version() = %v, %v; want the version of Self()", version, err)
	}
	if metrics, err := local.Metrics(); err != nil || len(metrics.Gauges) == 0 || len(metrics.Counters) == 0 ||
		len(metrics.Samples) == 0 {
		t.Errorf("Metrics() = %+v, %v; want gauges, counters and samples", metrics, err)
	}
	if leader, err := c.client.Status().Leader(); err != nil || leader == "" {
		t.Errorf("Leader() = %q, %v; want an address", leader, err)
	}
	if peers, err := c.client.Status().Peers(); err != nil || len(peers) != 1 {
		t.Errorf("Peers() = %q, %v; want one", peers, err)
	}
	var confirmation struct{ Age *api.ReadableDuration } // Tribune's own route, for which the client has no method
	if _, err := c.client.Raw().Query("/v1/status/confirmation", &confirmation, nil); err != nil || confirmation.Age == nil {
		t.Errorf("GET /v1/status/confirmation = %+v, %v; want an age", confirmation, err)
	}
	if _, err := local.UpdateDefaultACLToken("secret", nil); err == nil ||
		!strings.Contains(err.Error(), "ACL support disabled") {
		t.Errorf("UpdateDefaultACLToken() without ACLs = %v, want \"ACL support disabled\"", err)
	}
	testCertificates(t, c)
	testOperator(t, c)

	stop := make(chan struct{})
	defer close(stop)
	lines, err := local.Monitor("info", stop, nil)
	must(t, err)
	text, err := os.ReadFile(c.client.file)
	must(t, err)
	must(t, os.WriteFile(c.client.file, append(text, "\nservice { name = \"from-file\"\n port = 7 }\n"...), 0o600))
	must(t, local.Reload())
	if s, _, err := local.Service("from-file", nil); err != nil || s.Port != 7 {
		t.Errorf("Service() after a reload = %+v, %v; want port 7", s, err)
	}
	eventually(t, "the log mentions the reload", func() error {
		select {
		case line := <-lines:
			if strings.Contains(line, "eload") {
				return nil
			}
			return fmt.Errorf("last line: %s", line)
		default:
			return errNotYet
		}
	})
	must(t, local.ServiceDeregister("from-file"))
}

// testOperator covers the raft, autopilot and usage endpoints, through the client agent.
func testOperator(t *testing.T, c cluster) {
	operator := c.client.Operator()
	raft, err := operator.RaftGetConfiguration(nil)
	if err != nil || len(raft.Servers) != 1 || !raft.Servers[0].Leader {
		t.Errorf("RaftGetConfiguration() = %+v, %v; want one server, the leader", raft, err)
	}
	var verification struct{ Servers []struct{ Status string } }
	if _, err := c.client.Raw().Query("/v1/operator/raft/verify", &verification, nil); err != nil ||
		len(verification.Servers) != 1 || verification.Servers[0].Status != "agrees" {
		t.Errorf("GET /v1/operator/raft/verify = %+v, %v; want one server that agrees", verification, err)
	}
	if state, err := operator.AutopilotState(nil); err != nil || !state.Healthy || len(state.Voters) != 1 {
		t.Errorf("AutopilotState() = %+v, %v; want one healthy voter", state, err)
	}
	if health, err := operator.AutopilotServerHealth(nil); err != nil || !health.Healthy {
		t.Errorf("AutopilotServerHealth() = %+v, %v; want healthy", health, err)
	}
	settings, err := operator.AutopilotGetConfiguration(nil)
	must(t, err)
	settings.MaxTrailingLogs = 300
	if done, err := operator.AutopilotCASConfiguration(settings, nil); err != nil || !done {
		t.Errorf("AutopilotCASConfiguration() = %t, %v; want true", done, err)
	}
	if usage, _, err := operator.Usage(nil); err != nil || usage.Usage["dc1"].Nodes == 0 {
		t.Errorf("Usage() = %+v, %v; want nodes in dc1", usage, err)
	}
}

// testCertificates covers the built-in certificate authority, through both agents.
func testCertificates(t *testing.T, c cluster) {
	roots, _, err := c.server.Connect().CARoots(nil)
	must(t, err)
	agentRoots, _, err := c.client.Agent().ConnectCARoots(nil)
	must(t, err)
	if len(roots.Roots) != 1 || agentRoots.ActiveRootID != roots.ActiveRootID {
		t.Fatalf("CARoots() = %+v, ConnectCARoots() = %+v; want the same single root", roots, agentRoots)
	}
	leaf, _, err := c.client.Agent().ConnectCALeaf("web", nil)
	must(t, err)
	pair, err := tls.X509KeyPair([]byte(leaf.CertPEM), []byte(leaf.PrivateKeyPEM))
	must(t, err)
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(roots.Roots[0].RootCertPEM))
	if _, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: pool}); err != nil {
		t.Errorf("Verify(certificate of %s) = %v, want nil", leaf.ServiceURI, err)
	}
}

// testMembers covers agents that join, leave and fail.
func testMembers(t *testing.T, c cluster) {
	awaitMember := func(name string, want serf.MemberStatus) {
		t.Helper()
		eventually(t, fmt.Sprintf("%s is %v", name, want), func() error {
			all, err := c.server.Agent().Members(false)
			for _, m := range all {
				if m.Name == name {
					if serf.MemberStatus(m.Status) == want {
						return nil
					}
					return fmt.Errorf("%s is %v", name, serf.MemberStatus(m.Status))
				}
			}
			if err == nil {
				err = fmt.Errorf("%s is not among the %d members", name, len(all))
			}
			return err
		})
	}
	leaving := startAgent(t, c.requestLog, "leaving", "")
	failing := startAgent(t, c.requestLog, "failing", "")
	for _, a := range []*agent{leaving, failing} {
		eventually(t, a.name+" joins", func() error { return a.Agent().Join(c.server.gossipAddress(), false) })
		awaitMember(a.name, serf.StatusAlive)
	}
	if wan, err := c.client.Agent().Members(true); err != nil || len(wan) != 0 {
		t.Errorf("Members(wan) = %+v, %v; want none", wan, err)
	}
	must(t, leaving.Agent().Leave())
	awaitMember("leaving", serf.StatusLeft)
	<-leaving.done
	failing.kill()
	awaitMember("failing", serf.StatusFailed)
	must(t, c.client.Agent().ForceLeave("failing"))
	awaitMember("failing", serf.StatusLeft)
	eventually(t, "both are removed from the catalog", func() error {
		nodes, _, err := c.client.Catalog().Nodes(nil)
		for _, n := range nodes {
			if n.Node == "leaving" || n.Node == "failing" {
				err = fmt.Errorf("%s is still registered", n.Node)
			}
		}
		return err
	})
	if all, err := c.client.Agent().MembersOpts(api.MembersOpts{Segment: api.AllSegments}); err != nil || len(all) < 2 {
		t.Errorf("MembersOpts(AllSegments) = %+v, %v; want at least two", all, err)
	}
}
