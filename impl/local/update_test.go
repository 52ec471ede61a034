package local_test

import (
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/local"
)

const criticalLimit = 10 * time.Minute

// limited returns a service whose only check is c, with criticalLimit.
func limited(c api.CheckDefinition) api.ServiceDefinition {
	c.DeregisterCriticalServiceAfter = criticalLimit
	return web(c)
}

// wantRemovalAfter checks that the only service is still registered just before d has passed, and gone a minute after it.
func (a *agent) wantRemovalAfter(d time.Duration) {
	a.Helper()
	time.Sleep(d - time.Second)
	if got := a.Services(); len(got) != 1 {
		a.Fatalf("Services() just before %v = %v, want one", d, got)
	}
	time.Sleep(time.Minute)
	if got := a.Services(); len(got) != 0 {
		a.Errorf("Services() a minute after %v = %v, want none", d, got)
	}
}

func TestTimeUntilRemovalBeginsWithAResult(t *testing.T) {
	changed := http("up")
	changed.Notes = "changed"
	for _, c := range []struct {
		name string
		// restartTime is called when the check has been failing for most of the limit.
		restartTime func(a *agent)
	}{
		{"equal registration", func(a *agent) { a.must(a.AddService(limited(http("up")), false)) }},
		{"changed registration", func(a *agent) { a.must(a.AddService(limited(changed), false)) }},
		{"registration of the check alone", func(a *agent) {
			alone := limited(http("up")).Checks[0]
			alone.Name = "Service 'web' check"
			alone.ServiceID = "web1"
			a.must(a.AddCheck(alone))
		}},
		{"restart", func(a *agent) { a.restart(local.Definitions{}) }},
		{"restart that inherits the status", func(a *agent) {
			a.takeover = true
			a.restart(local.Definitions{})
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			withAgent(t, func(a *agent) {
				a.must(a.AddService(limited(http("up")), false))
				time.Sleep(2 * criticalLimit)
				a.UpdateCheck("up", api.HealthCritical, "")
				time.Sleep(criticalLimit - time.Second)
				c.restartTime(a)
				time.Sleep(2 * criticalLimit)
				a.UpdateCheck("up", api.HealthCritical, "") // neither status nor output changes
				a.wantRemovalAfter(criticalLimit)
			})
		})
	}
}

// An alias does not repeat its result.
func TestFailingAliasIsRemovedAfterRegisteringAgain(t *testing.T) {
	withAgent(t, func(a *agent) {
		d := limited(api.CheckDefinition{CheckID: "mirror", AliasService: "db"})
		a.must(a.AddService(d, false))
		a.UpdateCheck("mirror", api.HealthCritical, "")
		time.Sleep(criticalLimit / 2)
		a.must(a.AddService(d, false))
		a.wantRemovalAfter(criticalLimit)
	})
}

func TestReloadRestartsNoTimer(t *testing.T) {
	withAgent(t, func(a *agent) {
		fromConfig := local.Definitions{Services: []api.ServiceDefinition{limited(ttl("alive"))}}
		a.restart(fromConfig)
		a.must(a.Touch("alive", api.HealthCritical, ""))
		time.Sleep(criticalLimit / 2)
		a.probes.take()
		a.must(a.Reload(fromConfig))
		a.wantProbeCalls("")
		a.wantRemovalAfter(criticalLimit / 2)
	})
}

// Two services are due for removal. While the first is being removed, the second recovers.
func TestRemovalOfCriticalServiceIsDecidedLast(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.probes.onStop = func() { a.UpdateCheck("second", api.HealthPassing, "") }
		for _, id := range []string{"first", "second"} {
			d := limited(http(id))
			d.ID = id
			a.must(a.AddService(d, false))
			a.UpdateCheck(id, api.HealthCritical, "")
		}
		time.Sleep(criticalLimit + time.Minute)
		if got, want := a.summary(), "second[second=passing] node[]"; got != want {
			t.Errorf("summary() = %q, want %q", got, want)
		}
	})
}
