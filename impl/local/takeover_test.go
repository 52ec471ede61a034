package local_test

import (
	"errors"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/local"
)

func hourlyCheck(name string) api.CheckDefinition {
	return api.CheckDefinition{Name: name, HTTP: "http://db", Interval: time.Hour}
}

// beginTakeover leaves the check "db" passing in the catalog, and restarts the agent. That reaches the catalog only in finish.
func (a *agent) beginTakeover() (finish func()) {
	a.must(a.AddCheck(hourlyCheck("db")))
	a.UpdateCheck("db", api.HealthPassing, "")
	a.settle()
	a.catalog.take()
	a.catalog.fail(errors.New("no leader"))
	a.takeover = true
	a.restart(local.Definitions{})
	a.probes.take()
	return func() {
		a.catalog.fail(nil)
		a.Sync()
		a.settle()
	}
}

func TestTakeoverHurriesOnlyInheritedChecks(t *testing.T) {
	withAgent(t, func(a *agent) {
		finish := a.beginTakeover()
		a.must(a.AddCheck(hourlyCheck("new")))
		finish()
		a.wantWrites("register new critical")
		a.wantProbeCalls("start new, hurry db")

		changed := hourlyCheck("db")
		changed.Notes = "keeps the inherited status"
		a.must(a.AddCheck(changed))
		a.wantProbeCalls("stop db, start db, hurry db")

		a.UpdateCheck("db", api.HealthPassing, "")
		a.must(a.AddCheck(hourlyCheck("db")))
		a.wantProbeCalls("stop db, start db")
	})
}

func TestTakeoverKeepsAFailureWithoutOutput(t *testing.T) {
	withAgent(t, func(a *agent) {
		finish := a.beginTakeover()
		a.UpdateCheck("db", api.HealthCritical, "")
		finish()
		a.wantWrites("register db critical")
	})
}
