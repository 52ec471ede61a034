package leader

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/gossip"
)

func TestResolveConflicts(t *testing.T) {
	for _, c := range []struct{ name, members, nodes, want string }{
		{"no conflict", "a=1 b=2", "a=1 b=2", "a b"},
		{"renamed: its old name failed", "a=1:failed b=1", "a=1", "b"},
		{"renamed, and seen before its old name failed", "a=1 b=1", "a=1", "a"},
		{"the ID of a live agent", "a=1 b=1", "b=1", "b"},
		{"the ID of a failed agent", "a=1:failed b=1", "a=1 b=9", "b"},
		{"both failed: the catalog decides", "a=1:failed b=1:failed", "b=1", "b"},
		{"both failed, and the old name is not confirmed yet", "a=1:unconfirmed b=1:failed", "b=1", "b"},
		{"both failed, and neither is confirmed yet", "a=1:unconfirmed b=1:unconfirmed", "b=1", "b"},
		{"an unconfirmed failure does not cost the node", "a=1:unconfirmed b=1", "a=1", "a"},
		{"an unconfirmed failure does not delay a live member", "a=1:unconfirmed b=1", "", "b"},
		{"both failed, with the same name in another case", "DB=1:unconfirmed db=2:failed", "db=2", "db"},
		{"two unregistered members with one ID", "b=1 a=1", "", "b"},
		{"no ID", "a= b=", "", "a b"},
		{"the same name in another case", "DB=1 db=2", "db=2", "db"},
		{"names that differ in case, both new", "DB=1 db=2", "", "DB"},
		{"the same name and ID in another case", "DB=1:failed db=1", "DB=1", "db"},
		{"a new agent with the name of a failed one", "DB=1:failed db=2", "DB=1", "db"},
		{"a duplicate ID under a name that is taken", "DB=1 a=2:failed db=2", "DB=1 a=2", "DB a"},
	} {
		t.Run(c.name, func(t *testing.T) {
			winners, _ := resolveConflicts(parseMembers(c.members), parseNodes(c.nodes))
			if got := names(winners); got != c.want {
				t.Errorf("resolveConflicts(%q, %q) = %q, want %q", c.members, c.nodes, got, c.want)
			}
		})
	}
}

// parseMembers parses "a=1 b=2:failed": members with their node IDs.
func parseMembers(text string) []api.Member {
	var members []api.Member
	for _, f := range strings.Fields(text) {
		f, status, _ := strings.Cut(f, ":")
		name, id, _ := strings.Cut(f, "=")
		m := api.Member{Name: name, Status: gossip.StatusAlive, Tags: map[string]string{"id": id}}
		switch status {
		case "failed":
			m.Status = gossip.StatusFailed
		case "unconfirmed":
			m.Status = statusUnconfirmed
		}
		members = append(members, m)
	}
	return members
}

// parseNodes parses "a=1 b=2": nodes of the catalog with their IDs.
func parseNodes(text string) map[string]api.Node {
	nodes := map[string]api.Node{}
	for _, m := range parseMembers(text) {
		nodes[fold(m.Name)] = api.Node{Node: m.Name, ID: m.Tags["id"]}
	}
	return nodes
}

func names(members []api.Member) string {
	var list []string
	for _, m := range members {
		list = append(list, m.Name)
	}
	return strings.Join(list, " ")
}

// For any duplicate IDs, renames and failures, each ID has one node, a live holder keeps its ID, and a
// second call changes nothing.
func TestNodeIDStaysWithLiveHolder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes := map[string]api.Node{}
		for range rapid.IntRange(1, 6).Draw(t, "rounds") {
			var members []api.Member
			for _, name := range strings.Fields("a b c d") {
				if rapid.Bool().Draw(t, name+" is a member") {
					id := rapid.SampledFrom([]string{"1", "2"}).Draw(t, name+" ID")
					state := rapid.SampledFrom([]string{"", ":failed"}).Draw(t, name+" state")
					members = append(members, parseMembers(name+"="+id+state)...)
				}
			}
			winners, excluded := resolveConflicts(members, nodes)
			if len(winners)+len(excluded) != len(members) {
				t.Fatalf("resolveConflicts() = %q and %q, want a partition of %q",
					names(winners), names(excluded), names(members))
			}
			next := map[string]api.Node{}
			byID := map[string]api.Member{}
			for _, m := range winners {
				id := m.Tags["id"]
				if _, dup := byID[id]; dup {
					t.Fatalf("resolveConflicts(%q) = %q with the ID %s twice, want unique IDs",
						names(members), names(winners), id)
				}
				byID[id], next[m.Name] = m, api.Node{Node: m.Name, ID: id}
			}
			for _, m := range members {
				id := m.Tags["id"]
				alive := m.Status == gossip.StatusAlive
				if alive && byID[id].Status != gossip.StatusAlive ||
					alive && nodes[m.Name].ID == id && nodes[byID[id].Name].ID != id {
					t.Fatalf("resolveConflicts(%q) gave the ID %s to %s, want the live member %s to take precedence",
						names(members), id, byID[id].Name, m.Name)
				}
			}
			if second, _ := resolveConflicts(members, next); names(second) != names(winners) {
				t.Fatalf("second resolveConflicts() = %s, want %s as before", names(second), names(winners))
			}
			nodes = next
		}
	})
}
