package audit

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/workload/base"
)

var eventFiltersAudit = Audit{
	Name: "event-filters", Needs: needsSmallPool, MaxDuration: 80 * time.Second, run: auditEventFilters,
	Checks: "an event reaches exactly the agents that match its filters for node, service and tag; `/v1/event/list` " +
		"filters, supports blocking queries and keeps the last 256 events",
}

func auditEventFilters(a *auditor) {
	a.put(auditedAgent, "/v1/agent/service/register", api.AgentServiceRegistration{Name: "db", Tags: []string{"x", "main"}})
	a.put(auditedAgent, "/v1/agent/service/register", api.AgentServiceRegistration{Name: "cache", Tags: []string{"spare"}})
	members, auditedOnly := a.Plan.MemberNames(), []string{auditedAgent}
	want := map[string][]string{} // payloads, by agent
	for _, c := range []struct {
		filter   string
		matching []string
	}{
		{"node=^nobody", nil},
		{"service=^nothing", nil},
		{"service=^db$&tag=spare", nil}, // the tag of another service
		{"service=^db$&node=^s", nil},
		{"node=^s", a.Plan.ServerNames()},
		{"node=^a1$", auditedOnly},
		{"service=^web", a.Plan.AgentNames()},
		{"service=^d", auditedOnly},
		{"service=.&tag=^mai", auditedOnly},
		{"node=^a&service=cache&tag=spare", auditedOnly},
		{"node=", members},
	} {
		a.put(oneOf(a, members...), "/v1/event/fire/filtered?"+c.filter, c.filter)
		for _, agent := range c.matching {
			want[agent] = append(want[agent], c.filter)
		}
		a.sleep(auditPoll)
	}
	for _, invalid := range []string{"tag=main", "node=(", "service=(", "service=db&tag=("} {
		a.expect(http.StatusInternalServerError, auditedAgent, "PUT /v1/event/fire/filtered?"+invalid, nil)
	}
	// Gossip may miss an agent. The agent then gets the event in a later push/pull sync.
	a.within(resyncLimit, "each agent has its events", func() bool {
		return !slices.ContainsFunc(members, func(m string) bool { return len(a.payloads(m, "")) < len(want[m]) })
	})
	for _, m := range members {
		a.equal("events on "+m, slices.Sorted(slices.Values(a.payloads(m, ""))), slices.Sorted(slices.Values(want[m])))
	}
	a.auditEventList("s1")
}

func (a *auditor) payloads(agent, query string) (all []string) {
	for _, e := range fetch[[]api.UserEvent](a, agent, "/v1/event/list?"+query) {
		all = append(all, string(e.Payload))
	}
	return all
}

// auditEventList checks GET /v1/event/list. It uses events that the agent fires at itself, since those arrive in order.
func (a *auditor) auditEventList(agent string) {
	var fired []string
	fire := func(name string) {
		fired = append(fired, fmt.Sprint(len(fired)))
		a.put(agent, fmt.Sprintf("/v1/event/fire/%s?node=^%s$", name, agent), fired[len(fired)-1])
	}
	// The pauses give the gossip layer time to deliver the events to the agent.
	const pause = 50 * time.Millisecond
	fire("first")
	a.sleep(pause)
	list := a.expect(http.StatusOK, agent, "GET /v1/event/list?name=first", nil)
	first := decode[[]api.UserEvent](a, list)
	if len(first) != 1 {
		a.failf("%s lists %d events of a name that was fired once", agent, len(first))
		return
	}
	start := a.World.Now()
	a.World.Go(func() {
		for _, name := range []string{"second", "first"} {
			time.Sleep(time.Second)
			fire(name)
		}
	})
	got := a.payloads(agent, "name=first&wait=10s&index="+list.Header.Get("X-Consul-Index"))
	a.equal("events from a blocking query", got, []string{"0", "2"})
	a.equal("duration of a blocking query", (a.World.Now() - start).Truncate(time.Second), 2*time.Second)
	a.equal("events since the first", a.payloads(agent, fmt.Sprint("since-ltime=", first[0].LTime)), []string{"1", "2"})

	for range base.EventsKept {
		fire("many")
	}
	a.sleep(pause)
	a.equal("events on "+agent, a.payloads(agent, ""), fired[len(fired)-base.EventsKept:])
}
