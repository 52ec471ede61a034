package catalog_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/fsm/catalog"
	"tribune/impl/store"
)

// modelCheck is a check of a service in the model.
type modelCheck struct {
	critical     bool
	hasLimit     bool // DeregisterCriticalServiceAfter is set
	criticalTime api.CriticalTime
}

func recordTime(t interface{ Fatal(...any) }, s *store.Store, index uint64, n api.CriticalTimeNote) []string {
	tx := s.Write()
	defer tx.Abort()
	nodes, err := catalog.RecordCriticalTimes(tx, index, []api.CriticalTimeNote{n})
	if err != nil {
		t.Fatal(err)
	}
	tx.Commit()
	return nodes
}

// TestTimeInCriticalStateEqualsModel compares the checks' CriticalTime with a model, while checks
// change and some of the leader's updates (CriticalTimeNote) arrive late.
func TestTimeInCriticalStateEqualsModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(t)
		m := map[string]modelCheck{}
		for i := range rapid.IntRange(1, 40).Draw(t, "changes") {
			index := uint64(i + 1)
			node := rapid.SampledFrom([]string{"n1", "n2"}).Draw(t, "node")
			old, exists := m[node]
			switch rapid.SampledFrom([]string{"check", "check", "check", "note", "note", "remove"}).Draw(t, "change") {
			case "check":
				p := modelCheck{critical: rapid.Bool().Draw(t, "critical"),
					hasLimit: rapid.IntRange(0, 3).Draw(t, "limited") > 0}
				c := api.HealthCheck{CheckID: "k", Status: api.HealthPassing, ServiceID: "web", Output: fmt.Sprint(i)}
				if p.critical {
					c.Status = api.HealthCritical
				}
				if p.hasLimit {
					c.Definition.DeregisterCriticalServiceAfter = api.Duration(time.Minute)
				}
				if p.critical && p.hasLimit {
					p.criticalTime = old.criticalTime
					if p.criticalTime.Since == 0 {
						p.criticalTime.Since = index
					}
				}
				m[node] = p
				c.CriticalTime = api.CriticalTime{Since: 999, Lasted: time.Hour} // clients cannot set this
				if err := register(s, index, api.RegisterRequest{Node: node, Address: "a",
					Service: &api.NodeService{Service: "web"}, Check: &c}); err != nil {
					t.Fatal(err)
				}
			case "note":
				n := api.CriticalTimeNote{Node: node, CheckID: "k", Over: rapid.Bool().Draw(t, "over")}
				n.CriticalTime = api.CriticalTime{
					Since: rapid.SampledFrom([]uint64{old.criticalTime.Since, old.criticalTime.Since, 0, 1}).
						Draw(t, "since"),
					Lasted: time.Duration(i) * time.Second,
				}
				before := readAll(t, s)
				nodes := recordTime(t, s, index, n)
				current := exists && n.CriticalTime.Since != 0 && n.CriticalTime.Since == old.criticalTime.Since
				switch {
				case current && n.Over:
					delete(m, node)
				case current:
					old.criticalTime.Lasted = n.CriticalTime.Lasted
					m[node] = old
				}
				if removed := slices.Equal(nodes, []string{node}); removed != (current && n.Over) {
					t.Fatalf("RecordCriticalTimes(%+v) = %v, want the node if and only if the update is "+
						"current and has Over set", n, nodes)
				}
				if current && n.Over {
					break
				}
				for name, prev := range before {
					if after := readAll(t, s)[name]; isWoken(prev.ws) || after.index != prev.index ||
						after.text != prev.text {
						t.Fatalf("read %q after RecordCriticalTimes() = %+v, want %+v and no wake-up", name, after, prev)
					}
				}
			case "remove":
				deregister(t, s, index, api.DeregisterRequest{Node: node, CheckID: "k"})
				delete(m, node)
			}
			compareCriticalTimes(t, s, m)
		}
	})
}

func compareCriticalTimes(t *rapid.T, s *store.Store, m map[string]modelCheck) {
	var want, got []string
	for _, n := range []string{"n1", "n2"} {
		if p := m[n]; p.criticalTime.Since != 0 {
			want = append(want, fmt.Sprint(n, p.criticalTime))
		}
	}
	found, err := catalog.CriticalChecks(s.Read())
	for _, c := range found {
		got = append(got, fmt.Sprint(c.Node, c.CriticalTime))
	}
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		t.Fatalf("CriticalChecks() = %v, %v; want %v", got, err, want)
	}
}

// TestChecksOnDeadNodeAreCritical checks Effective on two nodes with generated check statuses. Each node
// may have a live agent, a dead one or none.
func TestChecksOnDeadNodeAreCritical(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(t)
		want := map[string]string{}
		index := uint64(0)
		for _, node := range []string{"n1", "n2"} {
			serf := rapid.SampledFrom([]string{"", api.HealthPassing, api.HealthCritical}).Draw(t, "serfHealth of "+node)
			put := func(id, status string) {
				index++
				if err := register(s, index, api.RegisterRequest{Node: node, Address: "a",
					Check: &api.HealthCheck{CheckID: id, Status: status, Output: "output " + status}}); err != nil {
					t.Fatal(err)
				}
			}
			if serf != "" {
				put(api.SerfCheckID, serf)
				want[node+api.SerfCheckID] = serf + " output " + serf
			}
			for _, id := range []string{"a", "b"} {
				status := rapid.SampledFrom(states).Draw(t, "status")
				put(id, status)
				want[node+id] = status + " output " + status
				if serf == api.HealthCritical && status != api.HealthCritical {
					want[node+id] = "critical Agent not live or unreachable; it was " + status + ": output " + status
				}
			}
		}
		_, found, err := catalog.ChecksInState(s.Read(), nil, api.HealthAny, nil)
		if err == nil {
			err = catalog.Effective(s.Read(), found)
		}
		if err != nil || len(found) != len(want) {
			t.Fatalf("effective checks = %v, %v; want %v", found, err, want)
		}
		for _, c := range found {
			if got := c.Status + " " + c.Output; got != want[c.Node+c.CheckID] {
				t.Fatalf("Effective() of check %s on %s = %s, want %s", c.CheckID, c.Node, got, want[c.Node+c.CheckID])
			}
		}
	})
}
