package agent_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"
)

func withID(n int) string { return fmt.Sprintf("node_id = %q", nodeID(n)) }

// TestJoinFailsUnlessAdmitted joins a new agent and a cluster, in each direction and through each member, and then again.
func TestJoinFailsUnlessAdmitted(t *testing.T) {
	const (
		allowsCluster = `serf_lan_allowed_cidrs = ["127.0.0.0/30"]`
		allowsItself  = `serf_lan_allowed_cidrs = ["127.0.0.9/32"]`
	)
	for _, c := range []struct{ name, cluster, newcomer, want string }{
		{"ID of a server", "", withID(1), "conflicting node ID"},
		{"ID of a client agent", "", withID(2), "conflicting node ID"},
		{"name", "", `node_name = "c2"`, "has the name of member"},
		{"name in upper case", "", `node_name = "C2"`, "has the name of member"},
		{"name and ID", "", `node_name = "c2" ` + withID(2), "conflicting node ID"},
		{"network that the cluster refuses", allowsCluster, "", "has not admitted member 'new'"},
		{"network that the agent refuses", "", allowsItself, "has not admitted member"},
		{"datacenter", "", `datacenter = "dc2"`, "wrong datacenter"},
	} {
		for _, join := range []struct {
			at string
			to int
		}{{"new", 1}, {"new", 2}, {"s1", 9}, {"c2", 9}} {
			t.Run(fmt.Sprintf("%s/%s joins %d", c.name, join.at, join.to), func(t *testing.T) {
				inSite(t, func(s site) {
					s.run("s1", 1, `server = true`, withID(1), c.cluster)
					s.run("c2", 2, withID(2), c.cluster).admin("PUT /v1/agent/join/127.0.0.1")
					s.run("new", 9, c.newcomer)
					line := fmt.Sprint("PUT /v1/agent/join/127.0.0.", join.to)
					for range 2 {
						s.running[join.at].expect(root, line, http.StatusInternalServerError, c.want)
					}
				})
			})
		}
	}
}

func TestJoinSucceedsWithoutRival(t *testing.T) {
	const toServer = "PUT /v1/agent/join/127.0.0.1"
	for name, newcomer := range map[string]func(s site) aclAgent{
		"again":  func(s site) aclAgent { return s.running["c2"] },
		"itself": func(s site) aclAgent { return s.running["s1"] },
		"renamed": func(s site) aclAgent {
			s.crash("c2")
			return s.run("renamed", 2, withID(2))
		},
		"moved": func(s site) aclAgent {
			s.crash("c2")
			return s.run("c2", 9, withID(2))
		},
		"renamed and moved": func(s site) aclAgent {
			s.crash("c2")
			return s.run("renamed", 9, withID(2))
		},
		"replaced": func(s site) aclAgent {
			s.crash("c2")
			return s.run("replacement", 9, `node_name = "c2"`)
		},
		"after a leave": func(s site) aclAgent {
			s.leave("c2")
			return s.run("c2", 2, withID(2))
		},
		"beside a clone of the server": func(s site) aclAgent {
			s.run("clone", 8, withID(1), joinFirst)
			time.Sleep(time.Second)
			return s.run("new", 9)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, func(s site) {
				s.run("s1", 1, `server = true`, withID(1))
				s.run("c2", 2, withID(2)).admin(toServer)
				newcomer(s).admin(toServer)
			})
		})
	}
}

func TestWANJoinFailsUnlessAdmitted(t *testing.T) {
	inSite(t, func(s site) {
		s.run("s1", 1, singleServer, `serf_wan_allowed_cidrs = ["127.0.0.0/30"]`)
		const line = "PUT /v1/agent/join/127.0.0.1?wan=1"
		s.run("s2", 2, singleServer, `datacenter = "dc2"`).admin(line)
		outsider := s.run("s9", 9, singleServer, `datacenter = "dc3"`)
		outsider.expect(root, line, http.StatusInternalServerError, "has not admitted member 's9.dc3'")
	})
}
