package local_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/local"
)

func TestOverriddenTagsStay(t *testing.T) {
	withAgent(t, func(a *agent) {
		d := web(ttl("alive"))
		d.Tags, d.EnableTagOverride = []string{"standby"}, true
		fromConfig := local.Definitions{Services: []api.ServiceDefinition{d}}
		a.restart(fromConfig)
		override := a.catalog.last
		override.Service.Tags = []string{"main"}
		_, err := a.catalog.Register(t.Context(), override)
		a.must(err)
		for _, step := range []struct {
			name string
			do   func()
		}{
			{"a new status", func() { a.must(a.Touch("alive", api.HealthPassing, "")) }},
			{"maintenance", func() { a.must(a.ServiceMaintenance(d.ID, true, "", "")) }},
			{"a reload", func() { a.must(a.Reload(fromConfig)) }},
			{"a full sync", func() { a.Sync() }},
			{"a second reload", func() { a.must(a.Reload(fromConfig)) }},
			{"a restart", func() { a.restart(fromConfig) }},
		} {
			step.do()
			a.settle()
			found, err := a.catalog.NodeServices(t.Context(), api.CatalogRequest{Node: node})
			a.must(err)
			if tags := found.Services[0].Tags; !slices.Equal(tags, []string{"main"}) {
				a.Fatalf("tags after %s = %q, want [main]", step.name, tags)
			}
		}
	})
}

func TestOnlyChangedCheckIsSent(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(ttl("a"), ttl("b"), ttl("c")), false))
		a.settle()
		a.must(a.Touch("b", api.HealthPassing, ""))
		a.settle()
		if r := a.catalog.last; r.Service != nil || len(r.Checks) > 0 || r.Check.CheckID != "b" {
			a.Errorf("registration after Touch(b) = %+v, want only check b", r)
		}
	})
}

func TestSyncIsLogged(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.log.Reset()
		a.restart(local.Definitions{
			Services: []api.ServiceDefinition{web()},
			Checks:   []api.CheckDefinition{{CheckID: "nameless", TTL: time.Hour}},
		})
		a.must(a.RemoveService("web1"))
		a.must(a.RemoveCheck("nameless"))
		a.settle()
		for _, want := range []string{
			`"Synced node info"`, `"Synced service" service=web1`, `"Synced check" check=nameless`,
			`"Deregistered service" service=web1`, `"Deregistered check" check=nameless`,
		} {
			if !strings.Contains(a.log.String(), want) {
				a.Errorf("log lacks %s:\n%s", want, &a.log)
			}
		}
	})
}

func TestDenialNamesWhatWasWritten(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(ttl("alive")), false))
		a.must(a.AddCheck(api.CheckDefinition{CheckID: "disk", Name: "disk", TTL: time.Hour}))
		a.settle()
		a.catalog.fail(fault.New(fault.Denied, "Permission denied"))
		for _, c := range []struct {
			change func()
			want   string
		}{
			{func() { a.must(a.AddService(api.ServiceDefinition{Name: "db"}, false)) }, "register the service db"},
			{func() { a.must(a.ServiceMaintenance("web1", true, "", "")) },
				"register the check _service_maintenance:web1 of the service web1"},
			{func() { a.must(a.NodeMaintenance(true, "", "")) }, "register the check _node_maintenance"},
			{func() { a.SetNodeMeta(map[string]string{"rack": "r1"}) }, "register the node n1"},
			{func() { a.must(a.RemoveCheck("disk")) }, "deregister the check disk"},
			{func() { a.must(a.RemoveService("web1")) }, "deregister the service web1"},
		} {
			a.log.Reset()
			c.change()
			a.settle()
			want := `denied a write of this agent" error="` + c.want + `: Permission denied"`
			if !strings.Contains(a.log.String(), want) {
				a.Errorf("log lacks %s:\n%s", want, &a.log)
			}
		}
	})
}

func TestDeniedTokenOfCheckGivesWayToThatOfService(t *testing.T) {
	withAgent(t, func(a *agent) {
		alive := ttl("alive")
		alive.Token = "own"
		d := web(alive)
		d.Token = "service"
		a.must(a.AddService(d, false))
		a.wantWrites("register web1, register alive critical")
		if got := a.catalog.last.Token; got != "own" {
			a.Errorf("a check with a valid token was registered with %q, want \"own\"", got)
		}

		a.catalog.locked(func() { a.catalog.deniedTokens = []string{"own"} })
		a.must(a.Touch("alive", api.HealthPassing, ""))
		a.wantWrites("register alive passing")
		a.wantLogged("denied the token of a check")
		a.must(a.RemoveCheck("alive"))
		a.wantWrites("deregister alive")

		// A check of the node has no other token, and a second denial is final.
		alive.Name = "alive"
		a.must(a.AddCheck(alive))
		a.wantWrites("")
		a.catalog.locked(func() { a.catalog.deniedTokens = []string{"own", "service"} })
		alive.ServiceID = d.ID
		a.must(a.AddCheck(alive))
		a.wantWrites("")
	})
}
