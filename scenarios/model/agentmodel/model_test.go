package agentmodel

import (
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
)

// registry returns a registry with one service at a port, or none if port is 0, and TTL checks of that service.
func registry(port int, statuses map[string]string) Registry {
	r := New().Registry
	if port > 0 {
		r.Services[plainID] = Service{ID: plainID, Service: "db", Port: port}
	}
	for id, status := range statuses {
		r.Checks[id] = Check{definition: definition{CheckID: id, Name: id, owner: plainID, Type: "ttl"}, result: result{Status: status}}
	}
	r.link()
	return r
}

func checkError(t *testing.T, call string, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%s = %v, want an error only if this text is not empty, and with it: %q", call, err, want)
	}
}

func TestObserve(t *testing.T) {
	up, down := map[string]string{"c": passing}, map[string]string{"c": critical}
	register := func(m *Model) { m.Commit(Change{after: registry(1, up)}) }
	update := func(m *Model) { m.Commit(Change{after: registry(1, up), updated: "c"}) }
	fail := func(m *Model) { m.Commit(Change{after: registry(1, down), updated: "c"}) }
	remove := func(m *Model) { m.Commit(Change{after: registry(0, nil)}) }
	doubt := func(after Registry) func(*Model) { return func(m *Model) { m.Doubt(Change{after: after}) } }
	kill := func(m *Model) { m.Restart(false) }
	crash := func(m *Model) { m.Restart(true) }
	type steps = []func(*Model)
	for name, c := range map[string]struct {
		steps steps
		got   Registry
		want  string
	}{
		"equal":                       {steps{register}, registry(1, up), ""},
		"wrong field":                 {steps{register}, registry(2, up), `the service "own-0": Port is "2", want "1"`},
		"extra service":               {nil, registry(1, nil), `the service "own-0": it exists`},
		"lost check":                  {steps{register, crash}, registry(1, nil), `the check "c": it is missing`},
		"initial status ends":         {steps{register, kill}, registry(1, down), ""},
		"kill loses an update":        {steps{update, kill}, registry(1, down), `Status is "critical", want "passing"`},
		"crash loses an update":       {steps{update, crash}, registry(1, down), ""},
		"crash keeps an update":       {steps{update, crash}, registry(1, up), ""},
		"crash keeps an older update": {steps{update, fail, crash}, registry(1, up), ""},
		"crash invents an update":     {steps{register, fail, crash}, registry(1, up), `Status is "passing", want "critical"`},
		"crash revives an update":     {steps{update, remove, register, crash}, registry(1, up), `Status is "passing", want "critical"`},
		"doubt, initial status":       {steps{doubt(registry(1, up))}, registry(1, up), ""},
		"doubt, invented status":      {steps{doubt(registry(1, down))}, registry(1, up), `Status is "passing", want "critical"`},
		"doubt, old version":          {steps{register, doubt(registry(2, up))}, registry(1, up), ""},
		"doubt, new version":          {steps{register, doubt(registry(2, up))}, registry(2, up), ""},
		"doubt, neither version":      {steps{register, doubt(registry(2, up))}, registry(3, up), `Port is "3"`},
		"half of a registration":      {steps{doubt(registry(1, up)), crash}, registry(1, nil), "without its check"},
		"half of a removal":           {steps{register, doubt(registry(0, nil)), crash}, registry(1, nil), "without its check"},
		"check without a service":     {steps{doubt(registry(1, up)), crash}, registry(0, down), `the check "c": it exists`},
	} {
		m := New()
		for _, step := range c.steps {
			step(m)
		}
		checkError(t, name+": Observe()", m.Observe(c.got), c.want)
	}
}

func TestCheckHealth(t *testing.T) {
	r := registry(1, map[string]string{"own-c": warning})
	const body = `[{"AggregatedStatus": "warning", "Service": {"ID": "own-0", "Service": "db", "Port": 1}, "Checks": [
		{"CheckID": "own-c", "Name": "own-c", "Status": "warning", "ServiceID": "own-0", "ServiceName": "db"}]}]`
	all := func(string, Service) bool { return true }
	checkError(t, "checkHealth()", r.checkHealth(all, http.StatusTooManyRequests, []byte(body)), "")
	checkError(t, "checkHealth(200)", r.checkHealth(all, http.StatusOK, []byte(body)), "the status is 200, want 429")
	for old, want := range map[string]string{
		`"AggregatedStatus": "warning", `: "has AggregatedStatus", `, "Port": 1`: "Port is", `"Status": "warning", `: "Status is",
	} {
		err := r.checkHealth(all, http.StatusTooManyRequests, []byte(strings.Replace(body, old, "", 1)))
		checkError(t, "checkHealth() without "+old, err, want)
	}
}

func TestNodeMaintenanceOfAnotherClient(t *testing.T) {
	inMaintenance := New().Interpret("/v1/agent/maintenance?enable=true", nil).after
	m := New()
	checkError(t, "Observe()", m.Observe(inMaintenance), `the check "_node_maintenance": it exists`)

	m.LeavesNodeMaintenance = true
	checkError(t, "Observe() with LeavesNodeMaintenance", m.Observe(inMaintenance), "")
	g := Generator{Rand: rand.New(rand.NewPCG(1, 2)), NodeChecks: true}
	for range 1000 {
		c := g.Next(m.Registry)
		if strings.HasPrefix(c.Path, "/v1/agent/maintenance") {
			t.Fatalf("Next() with LeavesNodeMaintenance = %v, want no request for that mode", c)
		}
		m.Commit(c)
	}
}

func TestDefaultPort(t *testing.T) {
	ports := placement{Ports: []port{{"admin", 81, false}, {"http", 80, true}}}
	body := marshal(serviceSpec{Name: namedID, placement: ports})
	r := newRegistry().Interpret("/v1/agent/service/register", body).after
	for _, c := range []struct {
		port            int
		earlier, wantOK bool
	}{
		{port: 80, wantOK: true},
		{port: 0},
		{port: 0, earlier: true, wantOK: true},
		{port: 81, earlier: true},
	} {
		r.MayBeEarlier = c.earlier
		got := Service{ID: namedID, Service: namedID, Port: c.port, Weights: weights{1, 1}, placement: ports}
		if err := r.Compare(Own(map[string]Service{namedID: got}, nil), nil); (err == nil) != c.wantOK {
			t.Errorf("%+v: Compare() = %v, want success: %t", c, err, c.wantOK)
		}
	}
}

func TestSpellingsAreOneService(t *testing.T) {
	r := newRegistry()
	for _, id := range []string{"own-x", "own-X"} {
		body := marshal(serviceSpec{ID: id, Name: namedID})
		r = r.Interpret("/v1/agent/service/register", body).after
	}
	listed := func(ids ...string) Registry {
		services := map[string]Service{}
		for _, id := range ids {
			services[id] = Service{ID: id, Service: namedID, Weights: weights{1, 1}}
		}
		return Own(services, nil)
	}
	checkError(t, "Compare() with the latest spelling", r.Compare(listed("own-X"), nil), "")
	checkError(t, "Compare() with the first spelling", r.Compare(listed("own-x"), nil), `ID is "own-x", want "own-X"`)
	checkError(t, "Compare() with both", r.Compare(listed("own-x", "own-X"), nil), "listed twice")
}

// Earlier releases differ from the model where a spelling or the owner of a check changes.
func TestPlainIDsKeepSpellingAndOwner(t *testing.T) {
	for _, plain := range []bool{true, false} {
		g := Generator{Rand: rand.New(rand.NewPCG(1, 2)), NodeChecks: true, Node: "a1", PlainIDs: plain}
		a := NewAgent()
		owners := map[string]string{}
		var respelled, moved, renamed bool
		for i := range 3000 {
			if i%5 == 0 {
				checkError(t, "Configure()", a.Configure(g.NextFile(a.Registry), false, 0), "")
				a.Reload(0, 0)
			} else {
				a.Commit(g.Next(a.Registry), 0, 0)
			}
			for key, c := range a.Checks {
				owner, seen := owners[key]
				owners[key] = c.owner
				moved = moved || seen && owner != c.owner
				respelled = respelled || c.CheckID != key || c.ServiceID != c.owner
				renamed = renamed || strings.HasPrefix(key, renamedNodeCheck)
			}
		}
		if respelled == plain || moved == plain || renamed == plain {
			t.Errorf("with PlainIDs %t, a spelling changed: %t, a check moved: %t, one of a file was renamed: %t; want %t for each",
				plain, respelled, moved, renamed, !plain)
		}
	}
}
