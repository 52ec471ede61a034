package leader

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/consensus"
	"tribune/impl/gossip"
)

// parseGroup parses "a b@9 c?": servers a, b (at another address) and c (without a vote).
func parseGroup(text string) []consensus.Server {
	var group []consensus.Server
	for _, f := range strings.Fields(text) {
		f, nonvoter := strings.CutSuffix(f, "?")
		id, address, hasAddress := strings.Cut(f, "@")
		if !hasAddress {
			address = id
		}
		group = append(group, consensus.Server{ID: id, Address: address, Voter: !nonvoter})
	}
	return group
}

// parseGossip parses a list of servers in gossip, each ID[@ADDRESS][:STATUS], such as "a b:failed c@9:alive".
func parseGossip(text string) []gossip.Server {
	states := map[string]int{"": gossip.StatusAlive, "alive": gossip.StatusAlive, "leaving": gossip.StatusLeaving,
		"left": gossip.StatusLeft, "failed": gossip.StatusFailed}
	var found []gossip.Server
	for _, f := range strings.Fields(text) {
		f, state, _ := strings.Cut(f, ":")
		id, address, hasAddress := strings.Cut(f, "@")
		if !hasAddress {
			address = id
		}
		found = append(found, gossip.Server{Name: "node-" + id, ID: id, Address: address, Status: states[state]})
	}
	return found
}

func formatPlan(plan []change) string {
	var s []string
	for _, c := range plan {
		if c.remove {
			s = append(s, "-"+c.server.ID)
		} else {
			s = append(s, "+"+c.server.ID+"@"+c.server.Address)
		}
	}
	return strings.Join(s, " ")
}

func TestPlan(t *testing.T) {
	for _, c := range []struct {
		name, group, seen, known string
		expect                   int
		want                     string
	}{
		{"no change", "a b c", "a b c", "", 3, ""},
		{"new servers join", "a", "a b c", "", 1, "+b@b +c@c"},
		{"one moved", "a b c", "a b@9 c", "", 3, "+b@9"},
		{"the leader moved", "a b c", "a@9 b c", "", 3, "+a@9"},
		{"one left", "a b c", "a b:left c", "", 3, "-b"},
		{"one is leaving: not yet", "a b c", "a b:leaving c", "", 3, ""},
		{"one failed: it may come back", "a b c", "a b:failed c", "", 3, ""},
		{"one failed and another replaced it", "a b c d", "a b:failed c d", "", 3, "-b"},
		{"two failed, one was replaced: one is removed", "a b c d e f", "a b:failed c:failed d e f", "", 5, "-b"},
		{"one of four failed, without bootstrap_expect", "a b c d", "a b:failed c d", "", 0, "-b"},
		{"two of five failed in a group that grew from one", "a b c d e", "a b:failed c:failed d e", "", 1, "-b -c"},
		{"a non-voter that failed", "a b c d?", "a b c d:failed", "", 3, "-d"},
		{"one of three failed in a group that grew from one: it stays", "a b c", "a b:failed c", "", 1, ""},
		{"a lost disk: the same address, another ID", "a b c", "a x@b c", "", 3, "-b +x@b"},
		{"one moved to where another had been", "a b c", "a b@c c@9", "", 3, "+c@9 +b@c"},
		{"two swapped addresses", "a b c", "a b@c c@b", "", 3, "+b@0c +c@b +b@c"},
		{"the leader swapped with the only other live voter", "a b c", "a@b b@a", "", 3, "+a@0b +b@a +a@b"},
		{"one moved to the address of a failed one, which keeps its vote", "a b c", "a b@c c:failed", "", 3, "+c@0c +b@c"},
		{"two claim one address: wait", "a b c", "a b c x@b", "", 3, ""},
		{"a new server has the address of a failed one", "a b c", "a b:failed x@b c", "", 3, "-b +x@b"},
		{"one failed, and one lost its address", "a b c d e f", "a b:failed x@c d e f", "", 5, "-c +x@c"},
		{"removed from gossip", "a b c d", "a c d", "b:failed", 3, "-b"},
		{"not seen yet: the leader has just started", "a b c", "a", "", 3, ""},
		{"renamed: its old name failed", "a b c", "a b:failed b c", "", 3, ""},
		{"renamed: its old name comes last", "a b c", "a b c b:failed", "", 3, ""},
		{"two claim one ID: the first wins", "a b c", "a b b@9 c", "", 3, ""},
		{"the leader never removes itself", "a b c", "a:left b c", "", 3, ""},
		{"no live majority for a removal", "a b c", "a b:left c:failed", "", 3, ""},
		{"a non-voter that left", "a b? c", "a b:left c", "", 3, "-b"},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newServerHistory()
			want := wantedSize(c.expect, api.AutopilotConfig{CleanupDeadServers: true})
			h.plan(nil, parseGossip(c.known), "a", want, time.Now())
			got := formatPlan(h.plan(parseGroup(c.group), parseGossip(c.seen), "a", want, time.Now()))
			if got != c.want {
				t.Errorf("plan(group %q, gossip %q) = %q, want %q", c.group, c.seen, got, c.want)
			}
		})
	}
}

func TestDeadServersAreRemovedInPairs(t *testing.T) {
	for _, c := range []struct {
		name, group, seen string
		expect            int
		want              string
	}{
		{"one of five", "a b c d e", "a b:failed c d e", 5, ""},
		{"two of five", "a b c d e", "a b:failed c:failed d e", 5, "-b -c"},
		{"two of three", "a b c", "a b:failed c:failed", 3, ""},
		{"the group is below its intended size", "a b c", "a b:failed c", 5, ""},
		{"two of seven", "a b c d e f g", "a b:failed c:failed d e f g", 7, "-b -c"},
		{"the others have no majority", "a b c d e", "a b:failed c:failed d:failed e", 5, ""},
		{"cleanup is off", "a b c d e", "a b:failed c:failed d e", 0, ""},
	} {
		h := newServerHistory()
		want := size{expect: c.expect}
		now := time.Now()
		if got := formatPlan(h.plan(parseGroup(c.group), parseGossip(c.seen), "a", want, now)); got != "" {
			t.Errorf("%s: first plan() = %q, want no changes", c.name, got)
		}
		got := formatPlan(h.plan(parseGroup(c.group), parseGossip(c.seen), "a", want, now.Add(deadAfter)))
		if got != c.want {
			t.Errorf("%s: plan() after deadAfter = %q, want %q", c.name, got, c.want)
		}
	}
}

func TestServersThatGossipNeverListed(t *testing.T) {
	const reconnect = time.Hour
	for _, c := range []struct {
		name, group, seen string
		expect            int
		after             time.Duration
		want              string
	}{
		{"replaced, but it may still appear", "a b c d", "a c d", 3, deadAfterAbsence - time.Second, ""},
		{"replaced", "a b c d", "a c d", 3, deadAfterAbsence, "-b"},
		{"not replaced", "a b c", "a c", 3, reconnect - time.Second, ""},
		{"a non-voter", "a b c d?", "a b c", 3, deadAfterAbsence, "-d"},
		{"two of five", "a b c d e", "a d e", 5, deadAfterAbsence + deadAfter, "-b -c"},
		{"one of five, and another has failed", "a b c d e", "a c:failed d e", 5, deadAfterAbsence + deadAfter, "-b -c"},
		{"cleanup is off", "a b c d", "a c d", 0, reconnect - time.Second, ""},
		{"gossip would have removed it", "a b c", "a c", 0, reconnect, "-b"},
		{"gossip lists no majority", "a b c d e", "a b", 3, reconnect, ""},
	} {
		h := newServerHistory()
		h.reconnect = reconnect
		start, got := time.Now(), ""
		for elapsed := time.Duration(0); elapsed <= c.after; elapsed += time.Second {
			if got != "" {
				t.Fatalf("%s: plan() before %v = %q, want no changes", c.name, elapsed, got)
			}
			got = formatPlan(h.plan(parseGroup(c.group), parseGossip(c.seen), "a", size{expect: c.expect}, start.Add(elapsed)))
		}
		if got != c.want {
			t.Errorf("%s: plan() after %v = %q, want %q", c.name, c.after, got, c.want)
		}
	}
}

func TestRemovalsTogetherKeepMinQuorum(t *testing.T) {
	h := newServerHistory()
	group := parseGroup("a b c d e f g")
	want := size{expect: 5, minVoters: 5}
	now := time.Now()
	h.plan(group, parseGossip("a b c:failed d:failed e f g"), "a", want, now)
	got := formatPlan(h.plan(group, parseGossip("a b:failed c:failed d:failed e f g"), "a", want, now.Add(deadAfter)))
	if got != "-b -c" {
		t.Errorf("plan() with one newly failed and two dead servers of seven = %q, want %q", got, "-b -c")
	}
}

// For any changes of the servers, the plan never removes a live server that gossip knows under its
// address (unless another claims it too), and repeated planning converges.
func TestPlanKeepsLiveServersAndConverges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		states := []string{"alive", "failed", "left", "leaving"}
		h := newServerHistory()
		group := parseGroup("a b c")
		want := size{expect: rapid.SampledFrom([]int{0, 1, 3, 5}).Draw(t, "expected")}
		for range rapid.IntRange(1, 6).Draw(t, "rounds") {
			members := "a"
			for _, id := range strings.Fields("b c d e f") {
				if rapid.Bool().Draw(t, id+" is a member") {
					members += fmt.Sprintf(" %s@%d:%s", id, rapid.IntRange(1, 9).Draw(t, id+" address"),
						rapid.SampledFrom(states).Draw(t, id+" status"))
				}
			}
			for pass := 0; ; pass++ {
				plan := h.plan(group, parseGossip(members), "a", want, time.Now())
				if len(plan) == 0 {
					break
				}
				if pass == 10 {
					t.Fatalf("members %q, group %v: plan() = %q after 10 passes, want no changes",
						members, group, formatPlan(plan))
				}
				for _, p := range plan {
					group = apply(t, group, parseGossip(members), p)
				}
			}
		}
	})
}

// apply returns the group after a change. It fails the test if the change removes a server that is
// the only live member at its address in the group.
func apply(t *rapid.T, group []consensus.Server, members []gossip.Server, c change) []consensus.Server {
	group = slices.DeleteFunc(slices.Clone(group), func(m consensus.Server) bool {
		if m.ID == c.server.ID && c.remove {
			for _, q := range members {
				if q.ID == m.ID && q.Status == gossip.StatusAlive && q.Address == m.Address &&
					!sharesAddress(members, q) {
					t.Fatalf("plan() removes %s, which is alive at %s (reason: %s); want it kept",
						m.ID, m.Address, c.reason)
				}
			}
		}
		return m.ID == c.server.ID
	})
	if !c.remove {
		group = append(group, c.server)
	}
	return group
}

// sharesAddress reports whether another live member claims the same address.
func sharesAddress(members []gossip.Server, p gossip.Server) bool {
	return slices.ContainsFunc(members, func(q gossip.Server) bool {
		return q.ID != p.ID && q.Address == p.Address && q.Status == gossip.StatusAlive
	})
}

func TestDisjoint(t *testing.T) {
	for _, c := range []struct {
		ours, theirs string
		want         bool
	}{{"a b c", "", false}, {"a b c", "c d e", false}, {"a b c", "d e", true}, {"a", "a@9", false}} {
		if got := disjoint(parseGroup(c.ours), parseGroup(c.theirs)); got != c.want {
			t.Errorf("disjoint(%q, %q) = %v, want %v", c.ours, c.theirs, got, c.want)
		}
	}
}

func TestLargestExpect(t *testing.T) {
	alive := func(expect int) gossip.Server { return gossip.Server{Status: gossip.StatusAlive, Expect: expect} }
	for _, c := range []struct {
		name string
		own  int
		seen []gossip.Server
		want int
	}{
		{"the leader lacks the setting", 0, []gossip.Server{alive(0), alive(5)}, 5},
		{"the leader has the largest", 5, []gossip.Server{alive(3)}, 5},
		{"a failed server of a cluster that was made smaller", 3, []gossip.Server{{Status: gossip.StatusFailed, Expect: 5}}, 3},
	} {
		if got := largestExpect(c.own, c.seen); got != c.want {
			t.Errorf("%s: largestExpect(%d, %+v) = %d, want %d", c.name, c.own, c.seen, got, c.want)
		}
	}
}
