package server

import (
	"slices"
	"strings"
	"testing"

	"tribune/impl/gossip"
)

// parseServers returns the servers that text lists, such as "a b:failed", with bootstrap_expect set to expect.
func parseServers(expect int, text string) []gossip.Server {
	var servers []gossip.Server
	for _, id := range strings.Fields(text) {
		id, failed := strings.CutSuffix(id, ":failed")
		s := gossip.Server{Name: "node-" + id, ID: id, Address: id, Status: gossip.StatusAlive, Expect: expect}
		if failed {
			s.Status = gossip.StatusFailed
		}
		servers = append(servers, s)
	}
	return servers
}

func TestInitialVoters(t *testing.T) {
	for _, c := range []struct {
		name     string
		seen     []gossip.Server
		expect   int
		want     string
		conflict string
	}{
		{"too few", parseServers(3, "a b"), 3, "a b", ""},
		{"enough", parseServers(3, "c b a"), 3, "a b c", ""},
		{"more than enough: the lowest IDs", parseServers(3, "d b a c"), 3, "a b c", ""},
		{"failed servers do not count", parseServers(3, "a b:failed c"), 3, "a c", ""},
		{"another value of bootstrap_expect", append(parseServers(3, "a b"), parseServers(5, "c")...), 3, "", "node-c"},
		{"a server without bootstrap_expect counts", append(parseServers(3, "a b"), parseServers(0, "c")...),
			3, "a b c", ""},
		{"servers with bootstrap_expect come first", append(parseServers(0, "a b c"), parseServers(3, "e d")...), 3, "d e a", ""},
		{"a single server, regardless of others", parseServers(1, "b a"), 1, "a", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			group, others, conflict := initialVoters(c.seen, "a", c.expect)
			var ids []string
			for _, m := range group {
				if !m.Voter || m.Address != m.ID {
					t.Errorf("initialVoters() has the member %+v, want a voter whose address equals its ID", m)
				}
				ids = append(ids, m.ID)
			}
			if got := strings.Join(ids, " "); conflict != c.conflict || got != c.want {
				t.Errorf("initialVoters() = group %q, conflict %q; want %q, %q", got, conflict, c.want, c.conflict)
			}
			if slices.ContainsFunc(others, func(s gossip.Server) bool { return s.ID == "a" }) {
				t.Errorf("other servers = %v, want a list without the server itself", others)
			}
		})
	}
}
