package local_test

import (
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/local"
)

func TestEachOwnerInConfigurationKeepsItsCheck(t *testing.T) {
	withChecks := func(d local.Definitions, checks ...api.CheckDefinition) local.Definitions {
		d.Checks = checks
		return d
	}
	for name, c := range map[string]struct {
		d             local.Definitions
		want, warning string
	}{
		"copied file": {
			defining(instance("a", 1, ttl("up")), instance("b", 2, ttl("up"))),
			"a[service:a=critical] b[up=critical] node[]",
			`the service "a" and the service "b" share the check ID "up", so the check of the first has the ID "service:a"`,
		},
		"other spellings, and several checks": {
			defining(instance("a", 1, ttl(""), ttl("UP")), instance("b", 2, ttl("Up")), instance("c", 3, ttl("up"))),
			"a[service:a:1=critical service:a:2=critical] b[service:b=critical] c[up=critical] node[]", `"service:a:2"`,
		},
		"default IDs": {
			defining(instance("n", 1, ttl(""), ttl("")), instance("n:1", 2, ttl(""))),
			"n[service:n:2=critical service:n:3=critical] n:1[service:n:1=critical] node[]", `"service:n:3"`,
		},
		"the node comes last": {
			withChecks(defining(instance("a", 1, ttl("up"))), checkOf("", "up")),
			"a[service:a=critical] node[up=critical]", `the service "a" and the node`,
		},
		"the node comes first": {
			withChecks(defining(instance("a", 1)), checkOf("", "up"), checkOf("A", "up")),
			"a[up=critical] node[node:up=critical]", `"node:up"`,
		},
		"the default ID is taken": {
			withChecks(defining(instance("a", 1, ttl("")), instance("b", 2)), checkOf("a", "up"), checkOf("b", "up")),
			"a[service:a=critical service:a:1=critical] b[up=critical] node[]", `"service:a:1"`,
		},
		"one owner": {
			withChecks(defining(instance("a", 1, ttl("up"))), checkOf("a", "up")),
			"a[up=critical] node[]", `the service "a" has two checks with the ID "up"`,
		},
		"distinct IDs": {
			defining(instance("a", 1, ttl("")), instance("b", 2, ttl("up"))),
			"a[service:a=critical] b[up=critical] node[]", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			withAgent(t, func(a *agent) {
				a.must(a.Reload(c.d))
				a.wantEverywhere("after a reload", c.want)
				a.must(a.Reload(c.d))
				a.wantEverywhere("after a second reload", c.want)
				a.log.Reset()
				a.restart(c.d)
				a.wantEverywhere("after a restart", c.want)
				got := strings.Join(c.d.Warnings(), "\n")
				if !strings.Contains(got, c.warning) || (got == "") != (c.warning == "") {
					a.Errorf("Warnings() = %q, want %q in it (if empty, none)", got, c.warning)
				}
				if c.warning != "" {
					a.wantLogged("give each check its own ID")
				}
			})
		})
	}
}

func TestRenamedCheckReplacesNoneOfARequest(t *testing.T) {
	d := local.Definitions{Checks: []api.CheckDefinition{checkOf("a", "1"), checkOf("b", "1"), checkOf("c", "1")}}
	withAgent(t, func(a *agent) {
		a.must(a.AddService(instance("a", 1, ttl("")), false))
		a.must(a.AddService(instance("b", 2, ttl(""), ttl("")), false))
		a.must(a.AddService(instance("c", 3), false))
		const want = "a[check:a:1=critical service:a=critical] b[check:b:1=critical service:b:1=critical service:b:2=critical] " +
			"c[1=critical] node[]"
		a.must(a.Reload(d))
		a.wantEverywhere("after a reload", want)
		a.restart(d)
		a.wantEverywhere("after a restart", want)
	})
}

func TestCopiedFileInheritsNoResult(t *testing.T) {
	for kind, check := range map[string]api.CheckDefinition{
		"TTL":      ttl("up"),
		"periodic": {CheckID: "up", HTTP: "http://web", Interval: time.Hour},
	} {
		t.Run(kind, func(t *testing.T) {
			withAgent(t, func(a *agent) {
				a.takeover = true
				original := defining(instance("a", 1, check))
				a.restart(original)
				if check.TTL > 0 {
					a.must(a.Touch("up", api.HealthPassing, ""))
				} else {
					a.UpdateCheck("up", api.HealthPassing, "")
				}
				a.settle()
				a.restart(original)
				a.wantEverywhere("after a restart", "a[up=passing] node[]")
				a.restart(defining(instance("a", 1, check), instance("b", 2, check)))
				a.wantEverywhere("with the copy", "a[service:a=critical] b[up=critical] node[]")
			})
		})
	}
}

func TestUpgradeLeavesResultWithItsOwner(t *testing.T) {
	withAgent(t, func(a *agent) {
		a.must(a.AddService(instance("a", 1), false))
		a.must(a.AddService(instance("b", 2), false))
		a.saveAsEarlier("checks", "Port", checkOf("a", "Port"))
		a.saveAsEarlier("checks", "port", checkOf("b", "port"))
		until := time.Now().Add(time.Hour)
		a.saveAsEarlier("checks/state", "port", map[string]any{"ID": "port", "Status": api.HealthWarning, "Until": until})
		a.saveAsEarlier("checks/state", "Port", map[string]any{"ID": "Port", "Status": api.HealthPassing, "Until": until})
		a.restart(local.Definitions{})
		a.wantEverywhere("after the upgrade", "a[] b[port=warning] node[]")
	})
}

func TestCheckStartsAnewWithAnotherOwner(t *testing.T) {
	toB := defining(instance("b", 2, ttl("up")))
	for name, c := range map[string]struct {
		move func(a *agent)
		kept local.Definitions
	}{
		"service": {move: func(a *agent) { a.must(a.AddService(toB.Services[0], false)) }},
		"check":   {move: func(a *agent) { a.must(a.AddCheck(checkOf("b", "up"))) }},
		"reload":  {move: func(a *agent) { a.must(a.Reload(toB)) }, kept: toB},
		"restart": {move: func(a *agent) { a.restart(toB) }, kept: toB},
	} {
		t.Run(name, func(t *testing.T) {
			withAgent(t, func(a *agent) {
				a.must(a.AddService(instance("a", 1, ttl("UP")), false))
				a.must(a.AddService(instance("b", 2), false))
				a.must(a.Touch("up", api.HealthPassing, ""))
				c.move(a)
				const want = "a[] b[up=critical] node[]"
				a.wantEverywhere("after the move", want)
				a.wantLogged(`from="the service \"a\"" to="the service \"b\""`)
				a.restart(c.kept)
				a.wantEverywhere("after a restart", want)
			})
		})
	}
}
