package audit

import (
	"embed"
	"errors"
	"sync"
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/steps"
)

// files has the steps of the audits below, by their names.
//
//go:embed *.yaml
var files embed.FS

func stepsOf(name string) ([]spec.Step, error) {
	text, err := files.ReadFile(name + ".yaml")
	if err != nil {
		return nil, err
	}
	return steps.MustRead(name+".yaml", text), nil
}

// runFile takes the steps of an audit. They may use the variable consul, a snapshot that Consul has taken.
func (a *auditor) runFile(name string) error {
	all, err := stepsOf(name)
	a.driver.Saved["consul"] = steps.Response{Body: base.ConsulSnapshot}
	restored := sync.OnceFunc(func() { a.RestoresPending-- }) // lets the KV clients start
	if restores(name) {
		defer restored()
	}
	for i, written := range all {
		if written.Do == steps.Stop {
			a.Removed[written.At] = true
		}
		s, err := a.driver.Expand(written)
		if err == nil {
			err = a.driver.Take(s)
		}
		if err != nil {
			return errors.New(steps.Explain(i+1, s, err, invariant.Step.Requirement))
		}
		if s.HTTP == "PUT /v1/snapshot" {
			restored()
		}
	}
	return err
}

var antiEntropyAudit = Audit{
	Name: "anti-entropy", Needs: needsSmallPool, MaxDuration: 110 * time.Second,
	Checks: "an agent reverts changes of its node in the catalog, except overridden tags; TTL checks expire, aliases " +
		"follow them, and critical services are deregistered on time",
}

var agentPermissionsAudit = Audit{
	Name: spec.AuditAgentPermissions, Needs: needsAgents, MaxDuration: 20 * time.Second,
	Checks: "a change of an agent's registrations needs the permissions for everything that it replaces, " +
		"and without a default token, the anonymous token applies to a request that has no token",
}

var sessionsAudit = Audit{
	Name: "sessions", Needs: needsServers, MaxDuration: 70 * time.Second,
	Checks: "a session ends two TTLs after its last renewal (in any letter case of its ID) or the last change of " +
		"leaders, whichever is later",
}

var forceLeaveAudit = Audit{
	Name: "force-leave", MaxDuration: 100 * time.Second,
	Needs: Requirement{"client agents, and at most 10 agents in all", func(s spec.Scenario) bool {
		return needsAgents.Met(s) && s.Topology.Servers+s.Topology.Agents <= 10
	}},
	Checks: "`force-leave` removes a failed agent from the catalog, and with `prune` from the members; the agent can return",
}

var externalServicesAudit = Audit{
	Name: spec.AuditExternalServices, Needs: needsServers, MaxDuration: 120 * time.Second,
	Checks: "with `reap_critical_services`, the leader removes a critical service on time, despite a change of leaders",
}

var graceAudit = Audit{
	Name: "grace", Needs: needsIsolation, MaxDuration: 170 * time.Second,
	Checks: "after a restore, sessions expire and absent nodes fail only after the grace period has ended",
}

var restoredLocksAudit = Audit{
	Name: "restored-locks", Needs: needsIsolation, MaxDuration: 45 * time.Second,
	Checks: "a restore does not shorten a running lock-delay",
}

var translationAudit = Audit{
	Name: spec.AuditTranslation, MaxDuration: 40 * time.Second,
	Needs: Requirement{"several datacenters", func(s spec.Scenario) bool { return len(s.Datacenters) > 1 }},
	Checks: "with `translate_wan_addrs`, reads of another datacenter return WAN addresses, and reads of " +
		"the local one LAN addresses",
}

// needsIsolation is the requirement of audits that restore a snapshot, and so would undo the work of others.
var needsIsolation = Requirement{
	"no client agents, and no audits but `grace`, `restored-locks` and `tombstones`",
	func(s spec.Scenario) bool {
		allowed := restoringAudits(s)
		if s.HasAudit("tombstones") { // it runs earlier, and leaves nothing that is checked later
			allowed++
		}
		return s.Topology.Agents == 0 && len(s.Workload.Audits) == allowed
	},
}

// restoringAudits returns the number of a scenario's audits that restore a snapshot.
func restoringAudits(s spec.Scenario) (n int) {
	for _, name := range s.AuditNames() {
		if restores(name) {
			n++
		}
	}
	return n
}

func restores(name string) bool { return name == "grace" || name == "restored-locks" }
