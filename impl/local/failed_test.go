package local_test

import (
	"cmp"
	"crypto/md5"
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/local"
	"tribune/sim/simdisk"
)

const ignoredFile = "/data/ignored-checks.json"

// fileName returns the name of the file of a service or check.
func fileName(id string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(id))) }

func (a *agent) wantSummary(when, want string) {
	a.Helper()
	if got := a.summary(); got != want {
		a.Errorf("%s: summary() = %q, want %q", when, got, want)
	}
}

// restartWith restarts the agent with or without HTTP checks, while it may not read the given files below /data.
func (a *agent) restartWith(canRunHTTP bool, denied ...string) {
	a.Helper()
	a.noHTTP = !canRunHTTP
	for _, name := range denied {
		heal := a.disk.Fail(simdisk.FailRule{Op: "read", Glob: "/data/" + name, Err: syscall.EACCES})
		defer heal()
	}
	a.restart(local.Definitions{})
}

// asOfEarlierRelease makes the data directory look as a release up to 0.12.0 leaves it.
func (a *agent) asOfEarlierRelease() {
	a.Helper()
	a.must(os.Remove(ignoredFile))
}

func TestCheckThatCannotRunIsCritical(t *testing.T) {
	withAgent(t, func(a *agent) {
		up := http("up")
		up.Status = api.HealthPassing
		up.DeregisterCriticalServiceAfter = time.Minute
		a.must(a.AddService(web(up, ttl("alive")), false))
		a.must(a.AddCheck(namedHTTP("disk")))
		a.settle()
		a.catalog.take()
		a.takeover = true
		a.restartWith(false)
		time.Sleep(time.Hour)
		a.wantSummary("without HTTP checks", "web1[alive=critical up=critical] node[disk=critical]")
		if got := a.catalog.take(); !strings.Contains(got, "up critical") {
			t.Errorf("catalog writes = %q, want the check up as critical", got)
		}
		if c := a.Checks()[2]; !strings.Contains(c.Output, "HTTP checks are disabled") {
			t.Errorf("output of the check %s = %q, want the reason", c.CheckID, c.Output)
		}
		a.must(a.RemoveCheck("disk"))
		a.restartWith(true)
		if got := a.probes.take(); !strings.Contains(got, "start up") || strings.Contains(got, "disk") {
			t.Errorf("probe calls with HTTP checks = %q, want a start of up, and none of the removed check", got)
		}
	})
}

func TestCheckThatCannotRunIsReplaced(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(ttl("")), false))
		a.restartWith(true, "checks/*")
		if err := a.Touch("service:web1", api.HealthPassing, ""); fault.Of(err) != fault.NotFound {
			t.Errorf("Touch() = %v, want fault.NotFound, after which programs register again", err)
		}
		again := ttl("")
		again.Status = api.HealthPassing
		a.must(a.AddService(web(again), false))
		if c := a.Checks(); len(c) != 1 || c[0].Status != api.HealthPassing || c[0].Output != "" {
			t.Errorf("Checks() = %+v, want one with its initial status and no output", c)
		}
	})
}

func TestUnreadableCheck(t *testing.T) {
	unknown := "unreadable:" + fileName("alive") + "=critical"
	for _, c := range []struct {
		name     string
		register func(a *agent) error
		denied   []string
		garbled  []string // files that get other content
		empty    []string
		want     string
	}{
		{name: "default ID", register: withChecks(ttl("")), denied: []string{"checks/*"}, want: "web1[service:web1=critical] node[]"},
		{name: "numbered IDs", register: withChecks(ttl(""), ttl("")), denied: []string{"checks/*"},
			want: "web1[service:web1:1=critical service:web1:2=critical] node[]"},
		{name: "other ID", register: withChecks(ttl("alive")), denied: []string{"checks/*"}, want: "web1[] node[" + unknown + "]"},
		{name: "maintenance", register: func(a *agent) error { return a.NodeMaintenance(true, "", "") }, denied: []string{"checks/*"},
			want: "node[_node_maintenance=critical]"},
		{name: "with its service", register: withChecks(ttl("alive")), denied: []string{"checks/*", "services/*"}, want: "node[]"},
		{name: "beside a stray file of services", register: withChecks(ttl("alive")), denied: []string{"checks/*"},
			garbled: []string{"services/notes.txt"}, want: "web1[] node[" + unknown + "]"},
		{name: "garbled", register: withChecks(ttl("")), garbled: []string{"checks/" + fileName("service:web1")},
			want: "web1[service:web1=critical] node[]"},
		{name: "garbled, with another ID", register: withChecks(ttl("alive")), garbled: []string{"checks/" + fileName("alive")},
			want: "web1[] node[" + unknown + "]"},
		{name: "stray files", register: withChecks(), denied: []string{"checks/.notes.swp"},
			garbled: []string{"checks/.notes.swp", "checks/notes.txt"}, empty: []string{"checks/" + fileName("stray")},
			want: "web1[] node[]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			withAgent(t, func(a *agent) {
				a.must(c.register(a))
				for _, name := range c.garbled {
					a.must(os.WriteFile("/data/"+name, []byte("no JSON"), 0o600))
				}
				for _, name := range c.empty {
					a.must(os.WriteFile("/data/"+name, nil, 0o600))
				}
				a.restartWith(true, c.denied...)
				a.wantSummary("after a restart", c.want)
			})
		})
	}
}

func withChecks(checks ...api.CheckDefinition) func(*agent) error {
	return func(a *agent) error { return a.AddService(web(checks...), false) }
}

func TestRegistrationEndsPlaceholderOfUnknownCheck(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(ttl("alive")), false))
		a.restartWith(true, "checks/*")
		a.must(a.AddService(web(ttl("alive")), false))
		a.wantSummary("after the registration", "web1[alive=critical] node[]")

		a.must(os.WriteFile(fmt.Sprintf("/data/checks/%x", md5.Sum([]byte("old"))), []byte("no JSON"), 0o600))
		a.restartWith(true)
		a.must(a.AddService(web(ttl("old")), true))
		a.wantSummary("after the registration of a check with a legacy file", "web1[old=critical] node[]")
	})
}

func TestStrayCopies(t *testing.T) {
	replace := func(a *agent) { a.must(a.AddService(web(ttl("up")), false)) }
	remove := func(a *agent) { a.must(a.RemoveCheck("up")) }
	for _, c := range []struct {
		name       string
		change     func(a *agent) // after the copies were made
		canRunHTTP bool
		want       string // the types of the checks
	}{
		{name: "replaced", change: replace, canRunHTTP: true, want: "ttl"},
		{name: "replaced, and unable to run", change: replace, want: "ttl"},
		{name: "deregistered, and unable to run", change: remove},
		{name: "the only file of a check", change: remove, canRunHTTP: true, want: "http"},
	} {
		t.Run(c.name, func(t *testing.T) {
			withAgent(t, func(a *agent) {
				a.must(a.AddService(web(http("up")), false))
				service := "/data/services/" + fileName("web1")
				for dir, id := range map[string]string{"/data/services/": "web1", "/data/checks/": "up"} {
					content, err := os.ReadFile(dir + fileName(id))
					a.must(err)
					for _, name := range []string{"#old#", fileName(id) + ".bak"} { // listed before and after the original
						a.must(os.WriteFile(dir+name, content, 0o600))
					}
				}
				c.change(a)
				for start := range 2 {
					a.restartWith(c.canRunHTTP)
					var types []string
					for _, check := range a.Checks() {
						types = append(types, cmp.Or(check.Type, "placeholder"))
					}
					if got := strings.Join(types, " "); got != c.want {
						t.Errorf("start %d: the types of Checks() = %q, want %q", start+1, got, c.want)
					}
				}
				if _, err := os.Stat(service); err != nil {
					t.Errorf("Stat() of the service's own file = %v, want it kept", err)
				}
			})
		})
	}
}

func TestRemovalOfPlaceholderDeletesFileWithLegacyName(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(), false))
		a.must(os.WriteFile(fmt.Sprintf("/data/checks/%x", md5.Sum([]byte("service:web1"))), []byte("no JSON"), 0o600))
		a.restartWith(true)
		a.must(a.RemoveCheck("service:web1"))
		a.restartWith(true)
		a.wantSummary("after the removal and a restart", "web1[] node[]")
	})
}

func TestSupersededLegacyFileGetsNoPlaceholder(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(web(http("up")), false))
		a.must(os.WriteFile(fmt.Sprintf("/data/checks/%x", md5.Sum([]byte("up"))), []byte("no JSON"), 0o600))
		a.restartWith(false)
		a.wantSummary("without HTTP checks", "web1[up=critical] node[]")
	})
}

func TestFirstStartAfterEarlierRelease(t *testing.T) {
	const (
		ignored = "db[only=critical] web1[alive=critical] node[]"
		all     = "db[only=critical] web1[alive=critical up=critical] node[disk=critical]"
	)
	prepare := func(a *agent) {
		a.must(a.AddService(web(http("up"), ttl("alive")), false))
		a.must(a.AddService(api.ServiceDefinition{Name: "db", Check: new(http("only"))}, false))
		a.must(a.AddCheck(namedHTTP("disk")))
		a.asOfEarlierRelease()
	}
	for name, test := range map[string]func(a *agent){
		"checks stay ignored until they have run": func(a *agent) {
			for range 2 {
				a.restartWith(false)
				a.wantSummary("without HTTP checks", ignored)
			}
			a.restartWith(true)
			a.wantSummary("with HTTP checks", all)
			a.restartWith(false)
			a.wantSummary("without them again", all)
		},
		"or have been registered again": func(a *agent) {
			a.restartWith(false)
			disk := ttl("disk")
			disk.Name = "disk"
			a.must(a.AddCheck(disk))
			a.restartWith(false, "checks/"+fileName("disk"))
			a.wantSummary("with a new file that is unreadable",
				"db[only=critical] web1[alive=critical] node[unreadable:"+fileName("disk")+"=critical]")
		},
		"a start without their service changes nothing": func(a *agent) {
			a.restartWith(false)
			a.restartWith(false, "services/*")
			a.restartWith(false)
			a.wantSummary("with the service", ignored)
		},
		"nor does a change of permissions": func(a *agent) {
			a.restartWith(false, "checks/"+fileName("disk"))
			a.restartWith(false, "checks/"+fileName("up"))
			a.wantSummary("with another unreadable file", ignored)
		},
		"nor a first start without their service": func(a *agent) {
			a.restartWith(false, "services/"+fileName("web1"))
			a.restartWith(false)
			a.wantSummary("with the service", ignored)
		},
		"nor one at which their files are unreadable too": func(a *agent) {
			a.restartWith(false, "services/"+fileName("web1"), "checks/"+fileName("up"), "checks/"+fileName("disk"))
			a.restartWith(false, "checks/"+fileName("up"), "checks/"+fileName("disk"))
			a.wantSummary("with the service", ignored)
		},
		"nor one at which the configuration overrides an unreadable file": func(a *agent) {
			defer a.disk.Fail(simdisk.FailRule{Op: "read", Glob: "/data/checks/" + fileName("disk"), Err: syscall.EACCES})()
			disk := ttl("disk")
			disk.Name = "disk"
			a.noHTTP = true
			a.restart(local.Definitions{Checks: []api.CheckDefinition{disk}})
			a.restartWith(false)
			a.wantSummary("without that configuration", ignored)
		},
		"an unreadable list is made again": func(a *agent) {
			a.restartWith(false)
			a.restartWith(false, "ignored-checks.json")
			a.wantSummary("with an unreadable list", ignored)
			a.restartWith(false)
			a.wantSummary("with the new list", ignored)
		},
		"nor does a copy that runs for a time": func(a *agent) {
			original := "/data/checks/" + fileName("disk")
			content, err := os.ReadFile(original)
			a.must(err)
			a.must(os.WriteFile(original+".bak", content, 0o600))
			for range 2 {
				a.restartWith(true, "checks/"+fileName("disk"))
			}
			a.must(os.Remove(original + ".bak"))
			a.restartWith(true, "checks/"+fileName("disk"))
			a.wantSummary("without the copy", "db[only=critical] web1[alive=critical up=critical] node[]")
		},
		"Consul's directory": func(a *agent) {
			a.replacesConsul = true
			a.restartWith(false)
			a.wantSummary("without HTTP checks", all)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withAgent(t, func(a *agent) {
				prepare(a)
				test(a)
			})
		})
	}
}

func TestFirstStartWithCheckInConsulsFormat(t *testing.T) {
	const record = `{"Check": {"CheckID": "disk", "Name": "disk"}, "ChkType": {"HTTP": "http://localhost/", "Interval": 1000000000}}`
	for isNewDir, want := range map[bool]string{
		true:  "node[disk=critical]", // it has just been copied from Consul's directory
		false: "node[]",              // an earlier release has ignored it since
	} {
		withAgent(t, func(a *agent) {
			a.asOfEarlierRelease()
			a.must(os.WriteFile("/data/checks/"+fileName("disk"), []byte(record), 0o600))
			a.newDir = isNewDir
			a.restartWith(false)
			a.wantSummary(fmt.Sprintf("with NewDir = %t", isNewDir), want)
		})
	}
}
