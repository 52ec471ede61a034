package leader

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/gossip"
)

func TestClaims(t *testing.T) {
	for _, c := range []struct{ name, members, nodes, want string }{
		{"each its own", "a=1 b=2", "a=1 b=2", "a b"},
		{"renamed: its old name failed", "a=1:failed b=1", "a=1", "b"},
		{"renamed, and seen before its old name failed", "a=1 b=1", "a=1", "a"},
		{"a copy of one that is alive", "a=1 b=1", "b=1", "b"},
		{"a copy of one that failed lives on", "a=1:failed b=1", "a=1 b=9", "b"},
		{"both failed: as the catalog has it", "a=1:failed b=1:failed", "b=1", "b"},
		{"two unknown copies", "b=1 a=1", "", "b"},
		{"no ID", "a= b=", "", "a b"},
		{"the same name in other capitals", "DB=1 db=2", "db=2", "db"},
		{"names that differ in case, both new", "DB=1 db=2", "", "DB"},
		{"the same name and ID in other capitals", "DB=1:failed db=1", "DB=1", "db"},
		{"another took the name of one that failed", "DB=1:failed db=2", "DB=1", "db"},
		{"a copy under a name that is taken", "DB=1 a=2:failed db=2", "DB=1 a=2", "DB a"},
	} {
		t.Run(c.name, func(t *testing.T) {
			rightful, _ := claims(claimants(c.members), held(c.nodes))
			if got := names(rightful); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

// claimants parses "a=1 b=2:failed": members with their node IDs.
func claimants(text string) []api.Member {
	var found []api.Member
	for _, f := range strings.Fields(text) {
		f, failed := strings.CutSuffix(f, ":failed")
		name, id, _ := strings.Cut(f, "=")
		m := api.Member{Name: name, Status: gossip.StatusAlive, Tags: map[string]string{"id": id}}
		if failed {
			m.Status = gossip.StatusFailed
		}
		found = append(found, m)
	}
	return found
}

// held parses "a=1 b=2": nodes of the catalog with their IDs.
func held(text string) map[string]api.Node {
	nodes := map[string]api.Node{}
	for _, m := range claimants(text) {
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

// For any copies, renames and failures, each ID has one node, a live holder keeps its ID, and a
// second check changes nothing.
func TestNodeIDStaysWithLiveHolder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes := map[string]api.Node{}
		for range rapid.IntRange(1, 6).Draw(t, "looks") {
			var members []api.Member
			for _, name := range strings.Fields("a b c d") {
				if rapid.Bool().Draw(t, name+" is a member") {
					id := rapid.SampledFrom([]string{"1", "2"}).Draw(t, name+" is")
					state := rapid.SampledFrom([]string{"", ":failed"}).Draw(t, name+" has")
					members = append(members, claimants(name+"="+id+state)...)
				}
			}
			rightful, others := claims(members, nodes)
			if len(rightful)+len(others) != len(members) {
				t.Fatalf("%s and %s of %s", names(rightful), names(others), names(members))
			}
			next := map[string]api.Node{}
			by := map[string]api.Member{}
			for _, m := range rightful {
				id := m.Tags["id"]
				if _, twice := by[id]; twice {
					t.Fatalf("two stand for %s", id)
				}
				by[id], next[m.Name] = m, api.Node{Node: m.Name, ID: id}
			}
			for _, m := range members {
				id := m.Tags["id"]
				alive := m.Status == gossip.StatusAlive
				if alive && by[id].Status != gossip.StatusAlive || alive && nodes[m.Name].ID == id && nodes[by[id].Name].ID != id {
					t.Fatalf("%s lost %s to %s", m.Name, id, by[id].Name)
				}
			}
			if again, _ := claims(members, next); names(again) != names(rightful) {
				t.Fatalf("at a second look %s, at the first %s", names(again), names(rightful))
			}
			nodes = next
		}
	})
}
