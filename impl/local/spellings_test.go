package local_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/local"
)

func instance(id string, port int, checks ...api.CheckDefinition) api.ServiceDefinition {
	return api.ServiceDefinition{ID: id, Name: "web", Port: port, Checks: checks}
}

func checkOf(serviceID, id string) api.CheckDefinition {
	return api.CheckDefinition{CheckID: id, Name: id, ServiceID: serviceID, TTL: time.Hour}
}

func defining(services ...api.ServiceDefinition) local.Definitions {
	return local.Definitions{Services: services}
}

// wantEverywhere compares the summary of the agent with want, and the catalog with the agent.
func (a *agent) wantEverywhere(when, want string) {
	a.Helper()
	a.settle()
	if got := a.summary(); got != want {
		a.Errorf("summary() %s = %q, want %q", when, got, want)
	}
	services, err := a.catalog.NodeServices(a.Context(), api.CatalogRequest{Node: node})
	a.must(err)
	checks, err := a.catalog.NodeChecks(a.Context(), api.CatalogRequest{Node: node})
	a.must(err)
	var own, listed []string
	for _, n := range a.Services() {
		own = append(own, fmt.Sprint(n.ID, ":", n.Port))
	}
	for _, n := range services.Services {
		listed = append(listed, fmt.Sprint(n.ID, ":", n.Port))
	}
	for _, c := range a.Checks() {
		own = append(own, c.ServiceID+"/"+c.CheckID+"="+c.Status)
	}
	for _, c := range checks.Items {
		listed = append(listed, c.ServiceID+"/"+c.CheckID+"="+c.Status)
	}
	slices.Sort(own)
	slices.Sort(listed)
	if !slices.Equal(listed, own) {
		a.Errorf("%s the catalog has %q, want the agent's %q", when, listed, own)
	}
}

func (a *agent) wantLogged(text string) {
	a.Helper()
	if !strings.Contains(a.log.String(), text) {
		a.Errorf("log lacks %s:\n%s", text, &a.log)
	}
}

// saveAsEarlier writes a file as a release up to 0.14.0 would, a second after the last one.
func (a *agent) saveAsEarlier(dir, id string, definition any) {
	a.Helper()
	time.Sleep(time.Second)
	b, err := json.Marshal(definition)
	a.must(err)
	a.must(os.WriteFile(filepath.Join("/data", dir, fileName(id)), b, 0o600))
}

func TestSpellingsAreOneInstance(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(instance("web-A", 1, ttl("")), false))
		a.must(a.AddCheck(checkOf("WEB-A", "Port")))
		a.must(a.Touch("SERVICE:web-a", api.HealthPassing, ""))
		a.wantEverywhere("at first", "web-A[Port=critical service:web-A=passing] node[]")

		a.must(a.AddService(instance("web-a", 2, ttl("")), false))
		const respelled = "web-a[Port=critical service:web-a=passing] node[]"
		a.wantEverywhere("after a new spelling", respelled)
		a.catalog.take()
		a.Sync()
		a.wantWrites("")
		// An earlier release finds the service of a check only by its exact ID.
		saved, err := os.ReadFile("/data/checks/" + fileName("Port"))
		if want := `"web-a"`; err != nil || !strings.Contains(string(saved), want) {
			a.Errorf("the file of the other check has %s (%v), want %s in it", saved, err, want)
		}
		if _, err := os.Stat("/data/services/" + fileName("web-A")); err == nil {
			a.Error("the file of the first spelling exists, want none")
		}
		a.restart(local.Definitions{})
		a.wantEverywhere("after a restart", respelled)

		a.must(a.ServiceMaintenance("WEB-A", true, "", ""))
		a.must(a.RemoveCheck("port"))
		a.wantEverywhere("in maintenance", "web-a[_service_maintenance:web-a=critical service:web-a=passing] node[]")
		a.must(a.ServiceMaintenance("Web-a", false, "", ""))
		a.wantEverywhere("after the maintenance", "web-a[service:web-a=passing] node[]")

		a.must(a.RemoveService("web-A"))
		a.restart(local.Definitions{})
		a.wantEverywhere("after the removal", "node[]")
	})
}

func TestConfigurationChangesSpelling(t *testing.T) {
	for _, how := range []string{"reload", "restart"} {
		withAgent(t, func(a *agent) {
			a.must(a.AddService(instance("Web-1", 1), false))
			a.must(a.AddCheck(checkOf("Web-1", "port")))
			for _, id := range []string{"web-1", "WEB-1"} {
				if d := defining(instance(id, 2, ttl(""))); how == "reload" {
					a.must(a.Reload(d))
				} else {
					a.restart(d)
				}
				a.wantEverywhere("after a "+how, fmt.Sprintf("%s[port=critical service:%[1]s=critical] node[]", id))
			}
			a.restart(local.Definitions{})
			a.wantEverywhere("without the definition", "node[]")
		})
	}
}

func TestUpgradeWithTwoSpellingsOnDisk(t *testing.T) {
	for _, ids := range [][]string{{"web-A", "web-a"}, {"web-a", "web-A"}, {"WEB-A", "web-a", "web-A"}, {"web-A", "web-a", "WEB-A"}} {
		withAgent(t, func(a *agent) {
			for i, id := range ids {
				a.saveAsEarlier("services", id, instance(id, i))
				a.saveAsEarlier("checks", "service:"+id, checkOf(id, "service:"+id))
			}
			first, last := ids[0], ids[len(ids)-1]
			a.saveAsEarlier("checks", "port", checkOf(first, "port"))
			a.saveAsEarlier("checks", "PORT", checkOf("removed", "PORT")) // its deletion must spare the other spelling
			for range 2 {
				a.restart(local.Definitions{})
				a.wantEverywhere(fmt.Sprint("with ", ids), fmt.Sprintf("%s[port=critical service:%[1]s=critical] node[]", last))
			}
			a.wantLogged("ignoring a service on disk")

			a.must(a.RemoveService(last))
			a.must(a.AddService(instance(first, 9), false))
			a.restart(local.Definitions{})
			a.wantEverywhere("after a new registration", first+"[] node[]")
			a.must(a.RemoveService(last))
			a.restart(local.Definitions{})
			a.wantEverywhere("after the removal", "node[]")
		})
	}
}

// An earlier release finds the service of a check, and the check of a maintenance, only by the exact ID.
func TestRegistrationRespellsSavedChecks(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(instance("web-A", 1), false))
		a.must(a.AddCheck(checkOf("web-A", "port")))
		a.must(a.ServiceMaintenance("web-A", true, "", ""))
		a.saveAsEarlier("services", "web-a", instance("web-a", 2))
		a.restart(local.Definitions{})
		for _, id := range []string{"web-a", "web-A", "web-a"} {
			a.must(a.AddService(instance(id, 2), false))
			a.wantEverywhere("after a registration", fmt.Sprintf("%s[_service_maintenance:%[1]s=critical port=critical] node[]", id))
			for _, check := range []string{"port", api.ServiceMaintenance + id} {
				saved, err := os.ReadFile("/data/checks/" + fileName(check))
				if want := `"` + id + `"`; err != nil || !strings.Contains(string(saved), want) {
					a.Errorf("the file of %s has %s (%v), want %s in it", check, saved, err, want)
				}
			}
		}
		a.must(a.ServiceMaintenance("web-a", false, "", ""))
		a.restart(local.Definitions{})
		a.wantEverywhere("after the maintenance", "web-a[port=critical] node[]")
	})
}

func TestCheckOfSupersededSpellingRemovesNoService(t *testing.T) {
	live := instance("web-a", 2)
	for name, d := range map[string]local.Definitions{"saved": {}, "configured": defining(live)} {
		t.Run(name, func(t *testing.T) {
			withAgent(t, func(a *agent) {
				stale := checkOf("web-A", "stale")
				stale.DeregisterCriticalServiceAfter = time.Minute
				a.must(a.AddService(instance("web-A", 1, stale), false))
				if len(d.Services) == 0 {
					a.saveAsEarlier("services", live.ID, live)
				}
				for i := range 3 {
					if i == 2 {
						a.must(a.AddService(live, false)) // which rewrites the file of the check
					}
					a.restart(d)
					a.UpdateCheck("stale", api.HealthCritical, "")
					time.Sleep(5 * time.Minute)
					a.wantEverywhere(fmt.Sprint("after start ", i+1), "web-a[stale=critical] node[]")
				}
			})
		})
	}
}

func TestNewSpellingReplacesUnreadableCheck(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(instance("web-A", 1, ttl("")), false))
		a.saveAsEarlier("checks", "service:web-A", "not a definition")
		a.restart(local.Definitions{})
		a.must(a.AddService(instance("web-a", 1, ttl("")), false))
		a.restart(local.Definitions{})
		a.wantEverywhere("after a restart", "web-a[service:web-a=critical] node[]")
	})
}

func TestValidateServiceIDsIgnoresCase(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(instance("saved", 1), false))
		for id, wantOK := range map[string]bool{"SAVED": true, "DEFINED": true, "missing": false} {
			d := defining(instance("defined", 2))
			d.Checks = []api.CheckDefinition{checkOf(id, "c")}
			if err := local.ValidateServiceIDs("/data", d); (err == nil) != wantOK {
				a.Errorf("ValidateServiceIDs() with a check of %s = %v, want success: %t", id, err, wantOK)
			}
		}
	})
}
