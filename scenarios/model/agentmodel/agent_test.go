package agentmodel

import (
	"testing"
	"time"
)

// shown is a Witness for an agent with one service, which has one check.
type shown struct{ gone, critical bool }

func (s shown) HasService(string) bool { return !s.gone }
func (s shown) IsCritical(string) bool { return s.critical }

const (
	firstStep    = 100 * time.Second
	limitedCheck = "service:" + namedID
)

// put commits a request at a time after firstStep.
func put(t *testing.T, a *Agent, at time.Duration, path string, body []byte) {
	t.Helper()
	checkError(t, "Advance()", a.Advance(firstStep+at, shown{}), "")
	a.Commit(a.Interpret("/v1/agent/"+path, body), firstStep+at, firstStep+at)
}

// The statuses of the current release are those that Consul 1.21.4 shows.
func TestRegistrationBeginsNewTTL(t *testing.T) {
	body := marshal(serviceSpec{Name: namedID, Check: &checkSpec{TTL: "20s", Status: passing}})
	for _, c := range []struct {
		earlier bool
		at      time.Duration
		agent   shown
		want    string
	}{
		{at: 33 * time.Second, agent: shown{critical: true}, want: passing},
		{at: 34 * time.Second, want: critical},
		{earlier: true, at: 19 * time.Second, agent: shown{critical: true}, want: passing},
		{earlier: true, at: 20 * time.Second, agent: shown{critical: true}, want: critical},
		{earlier: true, at: 33 * time.Second, want: passing},
		{earlier: true, at: 34 * time.Second, want: critical},
	} {
		a := NewAgent()
		a.MayBeEarlier = c.earlier
		put(t, a, 0, "service/register", body)
		put(t, a, 14*time.Second, "service/register", body)
		if err := a.Advance(firstStep+c.at, c.agent); err != nil || a.Checks[limitedCheck].Status != c.want {
			t.Errorf("%+v: Advance() = %v with the status %q, want nil and %q", c, err, a.Checks[limitedCheck].Status, c.want)
		}
	}
}

func TestRemovalOfFailedService(t *testing.T) {
	service := func(ttl string) serviceSpec {
		return serviceSpec{Name: namedID, Check: &checkSpec{TTL: ttl, DeregisterCriticalServiceAfter: "1s"}}
	}
	register := func(ttl string, times ...time.Duration) func(*Agent) {
		return func(a *Agent) {
			for _, at := range times {
				put(t, a, at, "service/register", marshal(service(ttl)))
			}
		}
	}
	load := func(again func(a *Agent, at time.Duration)) func(*Agent) {
		return func(a *Agent) {
			a.file = file{Services: []serviceSpec{service("10s")}}
			a.Reload(firstStep, firstStep)
			checkError(t, "Advance()", a.Advance(firstStep+50*time.Second, shown{}), "")
			again(a, firstStep+50*time.Second)
		}
	}
	for name, c := range map[string]struct {
		earlier bool
		steps   func(*Agent)
		// first and last are the seconds between which the agent removes the service.
		first, last time.Duration
	}{
		"expired TTL":                          {false, register("10s", 0), 70, 100},
		"TTL above the limit":                  {false, register("5m", 0), 360, 390},
		"TTL above the limit, earlier release": {true, register("5m", 0), 60, 390},
		"second registration":                  {false, register("10s", 0, 50*time.Second), 120, 150},
		"second registration, earlier release": {true, register("10s", 0, 50*time.Second), 60, 150},
		"reload":                               {false, load(func(a *Agent, at time.Duration) { a.Reload(at, at) }), 70, 100},
		"restart":                              {false, load((*Agent).Restart), 120, 150},
		"critical update": {false, func(a *Agent) {
			register("5m", 0)(a)
			put(t, a, 5*time.Second, "check/fail/"+limitedCheck, nil)
		}, 65, 95},
	} {
		advance := func(seconds time.Duration, agent shown) (remains bool, err error) {
			a := NewAgent()
			a.MayBeEarlier = c.earlier
			c.steps(a)
			err = a.Advance(firstStep+seconds*time.Second, agent)
			return a.hasService(namedID), err
		}
		if remains, _ := advance(c.first-1, shown{gone: true}); !remains {
			t.Errorf("%s: the model accepts a removal after %d s, want none before %d s", name, c.first-1, c.first)
		}
		if remains, err := advance(c.first, shown{gone: true}); remains || err != nil {
			t.Errorf("%s: after a removal at %d s, the model has the service: %t, and the error %v; want neither", name, c.first, remains, err)
		}
		_, err := advance(c.last, shown{})
		checkError(t, name+": Advance() to the last moment", err, "")
		_, err = advance(c.last+2, shown{})
		checkError(t, name+": Advance() beyond the last moment", err, "has failed for")
	}
}

func TestFileRespellsServiceOfSavedChecks(t *testing.T) {
	const limit = "1m"
	a := NewAgent()
	put(t, a, 0, "service/register", marshal(serviceSpec{Name: namedID, Check: &checkSpec{TTL: "1h", DeregisterCriticalServiceAfter: limit}}))
	put(t, a, 0, "service/maintenance/"+namedID+"?enable=true", nil)
	for _, c := range []struct{ id, wantLimit string }{{"own-X", ""}, {namedID, limit}} {
		a.file = file{Services: []serviceSpec{{ID: c.id, Name: namedID}}}
		a.Restart(firstStep)
		if got := a.Checks[limitedCheck].spec.DeregisterCriticalServiceAfter; got != c.wantLimit {
			t.Errorf("after a start with %s, the limit of the saved check is %q, want %q", c.id, got, c.wantLimit)
		}
		if got, want := a.Checks[serviceMaintenance+namedID].CheckID, serviceMaintenance+c.id; got != want {
			t.Errorf("after a start with %s, the maintenance has the ID %q, want %q", c.id, got, want)
		}
	}
}
