package local_test

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"tribune/harness/lab"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/host"
	"tribune/impl/local"
	"tribune/internal/testenv"
	"tribune/sim/simdisk"
)

func TestMain(m *testing.M) {
	lab.Prepare(m)
	goleak.VerifyTestMain(m)
}

func web(checks ...api.CheckDefinition) api.ServiceDefinition {
	return api.ServiceDefinition{ID: "web1", Name: "web", Port: 80, Checks: checks}
}

func http(id string) api.CheckDefinition {
	return api.CheckDefinition{CheckID: id, HTTP: "http://localhost/", Interval: time.Second}
}

func ttl(id string) api.CheckDefinition { return api.CheckDefinition{CheckID: id, TTL: time.Minute} }

func TestRegisterServiceWithChecks(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(http("up"), ttl("alive")), false))
		a.wantWrites("register web1 with alive critical with up critical")
		a.wantProbeCalls("start up, start alive")
		a.must(a.Touch("alive", api.HealthPassing, "fine"))
		a.wantWrites("register alive passing")
		a.must(a.AddCheck(api.CheckDefinition{Name: "disk", HTTP: "x", Status: api.HealthPassing}))
		a.wantWrites("register disk passing")
		a.must(a.RemoveCheck("disk"))
		a.wantWrites("deregister disk")
		a.must(a.RemoveService("web1"))
		a.wantWrites("deregister web1")
		a.wantProbeCalls("start disk, stop disk, stop alive, stop up")
	})
}

func TestRepeatedRegistrationRestartsOnlyTheTTL(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(ttl("alive"), http("up")), false))
		a.must(a.Touch("alive", api.HealthPassing, "fine"))
		a.settle()
		a.catalog.take()
		a.probes.take()
		a.must(a.AddService(web(ttl("alive"), http("up")), true))
		a.wantWrites("")
		a.wantProbeCalls("renew alive")
		if c := a.Checks(); c[0].Status != api.HealthPassing || c[0].Output != "fine" {
			t.Errorf("Checks() = %+v, want passing with output fine", c)
		}
	})
}

func TestRedefinedCheckKeepsStatus(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(ttl("alive")), false))
		a.must(a.Touch("alive", api.HealthPassing, "fine"))
		slower := ttl("alive")
		slower.TTL = time.Hour
		a.probes.take()
		a.must(a.AddService(web(slower), false))
		a.wantProbeCalls("stop alive, start alive")
		if c := a.Checks(); c[0].Status != api.HealthPassing {
			t.Errorf("Checks() = %+v, want passing", c)
		}
	})
}

func TestReplaceExistingChecks(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(ttl("one"), ttl("two")), false))
		a.must(a.ServiceMaintenance("web1", true, "", ""))
		a.must(a.AddService(web(ttl("one")), false))
		if n := len(a.Checks()); n != 3 {
			t.Errorf("Checks() has %d checks, want 3", n)
		}
		a.must(a.AddService(web(ttl("one")), true))
		var ids []string
		for _, c := range a.Checks() {
			ids = append(ids, c.CheckID)
		}
		if got, want := strings.Join(ids, " "), "one"; got != want {
			t.Errorf("check IDs = %q, want %q", got, want)
		}
	})
}

func TestLastOfTwoChecksWithSameIDWins(t *testing.T) {
	withAgent(t, func(a *agent) {
		first, last := http("up"), http("up")
		last.Interval = time.Hour
		a.must(a.AddService(web(first, namedHTTP("other"), last), false))
		a.wantProbeCalls("start other, start up")
		if c := a.Checks(); len(c) != 2 || c[1].Interval != "1h0m0s" {
			t.Errorf("Checks() = %+v, want two, the second with an interval of 1h", c)
		}
		a.must(a.RemoveService("web1"))
		a.wantProbeCalls("stop other, stop up")
	})
}

func TestDefaultIDsAndNames(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(api.ServiceDefinition{Name: "a", Checks: []api.CheckDefinition{{HTTP: "x"}}}, false))
		a.must(a.AddService(api.ServiceDefinition{Name: "b", ID: "b1", Check: &api.CheckDefinition{HTTP: "x"},
			Checks: []api.CheckDefinition{{TTL: time.Minute}}}, false))
		var got []string
		for _, c := range a.Checks() {
			got = append(got, c.CheckID+"="+c.Name+"="+c.ServiceName+"="+c.Type)
		}
		if s := strings.Join(got,
			", "); s != "service:a=Service 'a' check=a=http, service:b1:1=Service 'b' check=b=http, service:b1:2=Service "+
			"'b' check=b=ttl" {
			t.Errorf("checks = %q, want the default IDs and names for services a and b", s)
		}
	})
}

func TestInvalidDefinitionsAreRefused(t *testing.T) {
	withAgent(t, func(a *agent) {
		for _, c := range []struct {
			err  error
			kind fault.Kind
			text string
		}{
			{a.AddService(api.ServiceDefinition{}, false), fault.Invalid, "Missing service name"},
			{a.AddService(api.ServiceDefinition{Name: "a", Address: "0.0.0.0"}, false), fault.Invalid,
				"Invalid service address"},
			{a.AddService(api.ServiceDefinition{Name: "a", Port: 70000}, false), fault.Invalid, "Invalid service port"},
			{a.AddService(api.ServiceDefinition{Name: "a", Weights: &api.Weights{}}, false), fault.Invalid,
				"Passing must be greater than 0"},
			{a.AddService(api.ServiceDefinition{Name: "a", Meta: map[string]string{"consul-x": "y"}}, false),
				fault.Invalid, "reserved"},
			{a.AddService(web(http("a"), api.CheckDefinition{HTTP: "invalid"}), false), fault.Invalid,
				"Invalid check: invalid URL"},
			{a.AddService(web(api.CheckDefinition{Status: "good"}), false), fault.Invalid, "Status for checks must"},
			{a.AddCheck(api.CheckDefinition{HTTP: "x"}), fault.Invalid, "Missing check name"},
			{a.AddCheck(api.CheckDefinition{Name: "x", HTTP: "x", ServiceID: "none"}), fault.NotFound,
				`ServiceID "none" does not exist`},
			{a.RemoveService("none"), fault.NotFound, `Unknown service ID "none"`},
			{a.RemoveCheck("none"), fault.NotFound, `Unknown check ID "none"`},
			{a.Touch("none", api.HealthPassing, ""), fault.NotFound, `Unknown check ID "none"`},
			{a.ServiceMaintenance("none", true, "", ""), fault.NotFound, `Unknown service ID "none"`},
		} {
			if c.err == nil || fault.Of(c.err) != c.kind || !strings.Contains(c.err.Error(), c.text) {
				t.Errorf("error = %v of kind %v, want %q of kind %v", c.err, fault.Of(c.err), c.text, c.kind)
			}
		}
		if len(a.Services())+len(a.Checks()) != 0 {
			t.Errorf("Services() = %v, Checks() = %v; want none", a.Services(), a.Checks())
		}
		a.wantWrites("")
		a.must(a.AddCheck(api.CheckDefinition{Name: "x", HTTP: "x"}))
		if err := a.Touch("x", api.HealthPassing, ""); err == nil ||
			!strings.Contains(err.Error(), `CheckID "x" does not have associated TTL`) {
			t.Errorf("Touch() of an HTTP check = %v, want an error about the missing TTL", err)
		}
	})
}

func TestFullDiskRefusesRegistration(t *testing.T) {
	withAgent(t, func(a *agent) {
		full := syscall.ENOSPC
		heal := a.disk.Fail(simdisk.FailRule{Op: "write", Err: full})
		if err := a.AddService(web(ttl("alive")), false); !errors.Is(err, full) {
			t.Errorf("AddService() = %v, want %v", err, full)
		}
		a.wantWrites("")
		heal()
		a.must(a.AddService(web(ttl("alive")), false))
		a.wantWrites("register web1 with alive critical")
	})
}

func TestMaintenanceMode(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(), false))
		a.must(a.ServiceMaintenance("web1", true, "upgrade", ""))
		a.must(a.ServiceMaintenance("web1", true, "again", ""))
		a.must(a.NodeMaintenance(true, "", ""))
		status := func() string {
			h := a.Health(func(n api.AgentService) bool { return n.ID == "web1" })
			return h[0].AggregatedStatus
		}
		if got := status(); got != api.HealthMaintenance {
			t.Errorf("status() = %q, want maintenance", got)
		}
		if c := a.Checks()[1]; c.Notes != "upgrade" || c.Status != api.HealthCritical || c.Type != "maintenance" {
			t.Errorf("Checks()[1] = %+v, want a critical maintenance check with the notes \"upgrade\"", c)
		}
		a.restart(local.Definitions{})
		if got := status(); got != api.HealthMaintenance {
			t.Errorf("status after a restart = %s, want maintenance", got)
		}
		a.must(a.ServiceMaintenance("web1", false, "", ""))
		a.must(a.NodeMaintenance(false, "", ""))
		a.must(a.NodeMaintenance(false, "", ""))
		if got := status(); got != api.HealthPassing {
			t.Errorf("status() = %q, want passing", got)
		}
		a.wantProbeCalls("")
	})
}

func TestIPAddressSetsTaggedAddress(t *testing.T) {
	addr := func(address string) api.ServiceAddress { return api.ServiceAddress{Address: address, Port: 80} }
	explicit := map[string]api.ServiceAddress{"wan_ipv4": {Address: "192.0.2.1", Port: 8080}}
	for _, s := range []struct {
		address     string
		given, want map[string]api.ServiceAddress
	}{
		{"10.0.0.1", nil, map[string]api.ServiceAddress{"lan_ipv4": addr("10.0.0.1"), "wan_ipv4": addr("10.0.0.1")}},
		{"2001:db8::1", nil, map[string]api.ServiceAddress{"lan_ipv6": addr("2001:db8::1"),
			"wan_ipv6": addr("2001:db8::1")}},
		{"10.0.0.1", explicit, map[string]api.ServiceAddress{"lan_ipv4": addr("10.0.0.1"),
			"wan_ipv4": {Address: "192.0.2.1", Port: 8080}}},
		{"web.example.com", nil, nil},
		{"", explicit, explicit},
	} {
		withAgent(t, func(a *agent) {
			a.must(a.AddService(api.ServiceDefinition{Name: "web", Address: s.address, Port: 80,
				TaggedAddresses: s.given}, false))
			if got := a.Services()[0].TaggedAddresses; !maps.Equal(got, s.want) {
				t.Errorf("address %q, given %v: TaggedAddresses = %v, want %v", s.address, s.given, got, s.want)
			}
			a.restart(local.Definitions{})
			if got := a.Services()[0].TaggedAddresses; !maps.Equal(got, s.want) {
				t.Errorf("address %q, given %v: TaggedAddresses after a restart = %v, want %v",
					s.address, s.given, got, s.want)
			}
		})
	}
}

func TestRegistrationsSurvivePowerFailure(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(ttl("alive"), http("up")), false))
		a.must(a.AddService(api.ServiceDefinition{Name: "gone"}, false))
		a.must(a.AddCheck(api.CheckDefinition{Name: "disk", HTTP: "x"}))
		a.must(a.RemoveService("gone"))
		a.stop()
		a.disk.Crash()
		a.start(local.Definitions{})
		a.settle()
		if got, want := a.summary(), "web1[alive=critical up=critical] node[disk=critical]"; got != want {
			t.Errorf("summary() = %q, want %q", got, want)
		}
	})
}

// At most one disk operation fails. A removal that is repeated until it succeeds must survive a
// power failure.
func TestLongRemovalSurvivesPowerFailure(t *testing.T) {
	testenv.Long(t)
	for want, remove := range map[string]func(a *agent) error{
		"node[]":                      func(a *agent) error { return a.RemoveService("web1") },
		"web1[] node[]":               func(a *agent) error { return a.RemoveCheck("alive") },
		"web1[alive=critical] node[]": func(a *agent) error { return a.ServiceMaintenance("web1", false, "", "") },
	} {
		for n := range 40 {
			withAgent(t, func(a *agent) {
				a.must(a.AddService(web(ttl("alive")), false))
				a.must(a.Touch("alive", api.HealthCritical, ""))
				if strings.HasPrefix(want, "web1[alive") {
					a.must(a.ServiceMaintenance("web1", true, "", ""))
				}
				heal := a.disk.Fail(simdisk.FailRule{Skip: n / 5, Times: 1})
				if remove(a) != nil {
					a.must(remove(a))
				}
				heal()
				a.stop()
				a.disk.Crash()
				a.start(local.Definitions{})
				if got := a.summary(); got != want {
					t.Errorf("with disk operation %d set to fail, summary() = %s, want %s", n/5, got, want)
				}
			})
		}
	}
}

// At most one disk operation of a removal fails, and then the power fails, at once or after the agent
// has restarted. Without its checks the service would count as passing.
func TestLongServiceAndChecksSurvivePowerFailureTogether(t *testing.T) {
	testenv.Long(t)
	for n := range 64 {
		withAgent(t, func(a *agent) {
			a.must(a.AddService(web(ttl("alive"), http("up")), false))
			heal := a.disk.Fail(simdisk.FailRule{Skip: n % 8, Times: 1})
			_ = a.RemoveService("web1") // it may fail
			heal()
			a.stop()
			if n < 32 {
				a.start(local.Definitions{})
				a.stop()
			}
			a.disk.Crash()
			a.start(local.Definitions{})
			if got := a.summary(); got != "node[]" && got != "web1[alive=critical up=critical] node[]" {
				t.Errorf("run %d, with disk operation %d set to fail: summary() = %s, want all of web1 or none", n, n%8, got)
			}
		})
	}
}

func TestChecksOfUnreadableServiceAreKept(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(http("up")), false))
		a.stop()
		files, err := a.disk.ReadDir("/data/services")
		a.must(err)
		name := "/data/services/" + files[0].Name()
		good, err := host.ReadFile(a.disk, name)
		a.must(err)
		for _, unreadable := range []string{`{"ID": "we`, `{"ID": "web1", "Port": -1}`} {
			a.must(host.ReplaceFile(a.disk, name, []byte(unreadable)))
			a.start(local.Definitions{})
			if got, want := a.summary(), "node[]"; got != want {
				t.Errorf("summary() = %q, want %q", got, want)
			}
			a.stop()
		}
		a.must(host.ReplaceFile(a.disk, name, good))
		a.start(local.Definitions{})
		if got, want := a.summary(), "web1[up=critical] node[]"; got != want {
			t.Errorf("summary() = %q, want %q", got, want)
		}
	})
}

func TestTTLStatusSurvivesRestartWithinTTL(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(ttl("alive")), false))
		a.must(a.Touch("alive", api.HealthPassing, "fine, and more than is kept"))
		for range 2 {
			if got := a.summary(); got != "web1[alive=passing] node[]" || a.Checks()[0].Output != "fine, an" {
				t.Errorf("summary() = %q, Checks() = %v; want alive to pass with its stored output", got, a.Checks())
			}
			a.restart(local.Definitions{})
		}
		a.stop()
		time.Sleep(2 * time.Minute)
		a.start(local.Definitions{})
		if got, want := a.summary(), "web1[alive=critical] node[]"; got != want {
			t.Errorf("summary() = %q, want %q", got, want)
		}
	})
}

func TestCheckOnDiskBeginsCritical(t *testing.T) {
	withAgent(t, func(a *agent) {
		up := namedHTTP("up")
		up.Status = api.HealthPassing
		a.must(a.AddCheck(up))
		a.restart(local.Definitions{Checks: []api.CheckDefinition{{Name: "static", HTTP: "x", Status: api.HealthPassing}}})
		if got, want := a.summary(), "node[static=passing up=critical]"; got != want {
			t.Errorf("summary() = %q, want %q", got, want)
		}
		a.must(a.AddCheck(up)) // unchanged, so its probe keeps running
		a.wantProbeCalls("start static, start up")
	})
}

// summary lists the statuses of the agent's checks by service, such as "web1[up=passing] node[]".
func (a *agent) summary() string {
	statuses := map[string][]string{"node": nil}
	var order []string
	for _, n := range a.Services() {
		order = append(order, n.ID)
	}
	for _, c := range a.Checks() {
		owner := c.ServiceID
		if owner == "" {
			owner = "node"
		}
		statuses[owner] = append(statuses[owner], c.CheckID+"="+c.Status)
	}
	var list []string
	for _, id := range append(order, "node") {
		list = append(list, fmt.Sprintf("%s%v", id, statuses[id]))
	}
	return strings.Join(list, " ")
}
