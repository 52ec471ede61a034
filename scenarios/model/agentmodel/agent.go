package agentmodel

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// An Agent is the model of an agent to which nothing happens without the model's knowledge. So it also predicts what
// depends on time, on the configuration and on the probed services. Times are those of the simulation.
type Agent struct {
	Registry
	Offset time.Duration // by which the wall clock was set forward

	file    file
	discard bool              // discard_check_output
	answers map[string]string // of the probed services, by the type of check
	saved   map[string]update // by check
	changed time.Duration     // the end of the last change, after which no removed check runs
	settled time.Duration

	advanced time.Duration   // the time of the last call of Advance
	stirred  bool            // a status or a definition has changed since then
	reprieve map[string]bool // the services whose removal was due since then, until their check recovered
}

// A Witness tells what the agent has done where the model allows more than one outcome. It ignores the letter case of IDs.
type Witness interface {
	HasService(id string) bool
	IsCritical(checkID string) bool
}

// update is the last update of a TTL check, which survives a restart until a time on the wall clock.
type update struct {
	result
	until time.Duration
	owner string // of the check
}

// run is the state of a running check.
type run struct {
	started, expires    time.Duration
	expiresEarlier      time.Duration // if an earlier release has ignored a registration, or else 0
	probed              time.Duration // the end of the last probe, or 0
	successes, failures int           // consecutive ones
	answer              string        // to the last probe, if the status reflects it
}

// NewAgent returns the model of an agent without registrations.
func NewAgent() *Agent {
	return &Agent{Registry: New().Registry, answers: map[string]string{}, saved: map[string]update{}, reprieve: map[string]bool{}}
}

// Commit records a change that was sent at call, and has now got its expected status.
func (a *Agent) Commit(c Change, call, now time.Duration) {
	a.Registry = c.after
	if check, updated := a.Checks[c.updated]; updated {
		check.run.expires = call + duration(check.spec.TTL)
		check.run.expiresEarlier = 0
		a.saved[c.updated] = update{check.result, check.run.expires + a.Offset, check.owner}
		a.report(c.updated, check.result, call, now)
	}
	for _, id := range c.registered {
		if a.Checks[id].run != nil {
			a.renew(id, call)
		}
	}
	a.start(call, now)
}

// renew records that a running check was registered again through the API, with an equal definition. Consul replaces such a
// check like any other (Agent.addCheck), so its TTL begins anew and its failures are forgotten. The two stated differences are
// that a periodic check keeps its rhythm, and that a reload renews nothing (docs/reference/consul-differences.md).
func (a *Agent) renew(id string, call time.Duration) {
	c := a.Checks[id]
	if a.MayBeEarlier {
		c.run.expiresEarlier = cmp.Or(c.run.expiresEarlier, c.run.expires)
	}
	c.run.expires = call + duration(c.spec.TTL)
	a.forgetFailures(id, call)
}

func duration(text string) time.Duration {
	d, _ := time.ParseDuration(text) // 0 if there is none
	return d
}

// Configure sets the file with services and checks, and discard_check_output. Reload or Restart must follow.
func (a *Agent) Configure(text string, discardOutput bool, now time.Duration) (err error) {
	if a.discard != discardOutput {
		a.discard = discardOutput
		a.awaitProbes(now, func(Check) bool { return true })
	}
	a.file, err = parseFile(text)
	return err
}

// Reload records a reload. The definitions in the file replace those of the last one, and any others with their IDs.
func (a *Agent) Reload(call, now time.Duration) {
	for id, s := range a.Services {
		if s.fromFile && !slices.ContainsFunc(a.file.Services, func(d serviceSpec) bool { return keyOf(d.id()) == id }) {
			a.removeService(id)
		}
	}
	a.forgetRemoved()
	defined := a.file.withOwnCheckIDs().addTo(a.Registry)
	for id, c := range a.Checks {
		if slices.Contains(defined, id) {
			c.fromFile = true
			a.Checks[id] = c
		} else if c.fromFile {
			delete(a.Checks, id)
		}
	}
	a.link()
	a.start(call, now)
}

// addTo adds the definitions to a registry, and returns the keys of the checks among them.
func (f file) addTo(r Registry) (checks []string) {
	for _, d := range f.Services {
		checks = append(checks, r.addService(d, false)...)
		s := r.Services[keyOf(d.id())]
		s.fromFile = true
		r.Services[keyOf(d.id())] = s
	}
	for _, d := range f.Checks {
		r.addCheck(d)
		checks = append(checks, keyOf(d.id()))
	}
	return checks
}

// Restart records that a new process started at a time. A check then has the result of its last update, if that has
// not expired, or else the initial status from the file, or is critical.
func (a *Agent) Restart(at time.Duration) {
	a.Reload(at, at)
	for id, c := range a.Checks {
		c.result = result{Status: critical}
		c.run = nil
		c.failing = streak{}
		if c.fromFile {
			c.Status = cmp.Or(c.spec.Status, critical)
		} else {
			c.spec = c.saved.restoredFor(c.ServiceID)
		}
		a.Checks[id] = c
	}
	a.start(at, at)
	maps.DeleteFunc(a.saved, func(id string, u update) bool { return a.Checks[id].Type != "ttl" || at+a.Offset >= u.until })
	for id, u := range a.saved {
		a.report(id, u.result, at, at)
	}
}

// restoredFor returns the definition of a check after a start. One that was saved for another spelling removes no service.
func (s savedCheck) restoredFor(serviceID string) *checkSpec {
	spec := *s.spec
	if s.serviceID != serviceID {
		spec.DeregisterCriticalServiceAfter = ""
	}
	return &spec
}

// forgetRemoved drops the updates of checks that were removed, also from their owner.
func (a *Agent) forgetRemoved() {
	maps.DeleteFunc(a.saved, func(id string, u update) bool { return !a.hasCheck(id) || a.Checks[id].owner != u.owner })
}

// start starts the new checks after a change.
func (a *Agent) start(call, now time.Duration) {
	a.changed = now
	a.stirred = true
	a.forgetRemoved()
	a.awaitProbes(now, func(c Check) bool { return c.run == nil })
	for id, c := range a.Checks {
		if c.run == nil { // the counts are such that the first result takes effect
			c.run = &run{started: call, expires: call + duration(c.spec.TTL), successes: c.spec.SuccessBeforePassing,
				failures: c.spec.FailuresBeforeCritical}
			a.Checks[id] = c
			a.forgetFailures(id, call)
		}
	}
}

// report gives a check a result, which has arrived between two times.
func (a *Agent) report(id string, r result, from, by time.Duration) {
	c := a.Checks[id]
	a.stirred = a.stirred || c.Status != r.Status
	c.failing = a.streakAfter(c, r, from, by)
	if c.result = r; a.discard && !r.anyOutput {
		c.Output = ""
	}
	a.Checks[id] = c
}

// Advance lets the time pass until now. It returns an error if a check has missed a probe, or if a removal is overdue.
func (a *Agent) Advance(now time.Duration, w Witness) error {
	expired := result{Status: critical, anyOutput: true}
	for id, c := range a.Checks {
		mayHaveExpired := c.run.expiresEarlier > 0 && now >= c.run.expiresEarlier
		switch {
		case c.Type == "ttl" && (now >= c.run.expires || mayHaveExpired && w.IsCritical(id)):
			a.report(id, expired, cmp.Or(c.run.expiresEarlier, c.run.expires), c.run.expires)
		case c.spec.Interval != "" && c.spec.probeName() == "": // its probes are not recorded
			a.report(id, c.spec.resultOf(a.answers[c.Type]), a.advanced, now+c.spec.period())
		}
	}
	a.followAliases(now)
	for a.removeFailed(now, w) {
		a.followAliases(now)
	}
	a.advanced = now
	clear(a.reprieve)
	for _, id := range slices.Sorted(maps.Keys(a.Checks)) {
		if err := cmp.Or(a.Checks[id].checkProbed(id, now), a.Checks[id].checkNotOverdue(id, now)); err != nil {
			return err
		}
	}
	return nil
}

// followAliases gives the aliases their results.
func (a *Agent) followAliases(now time.Duration) {
	for id, c := range a.Checks {
		if c.Type != "alias" {
			continue
		}
		if a.stirred { // it may have passed for a moment
			c.failing.by = 0
			a.Checks[id] = c
		}
		a.report(id, result{Status: a.worstStatus(c.spec.AliasService), anyOutput: true}, a.advanced, now)
	}
	a.stirred = false
}

// worstStatus returns the status of a service, as an alias shows it.
func (a *Agent) worstStatus(service string) string {
	if !a.hasService(service) {
		return critical
	}
	status := aggregate(slices.Collect(maps.Values(a.checksOf(service).Checks)))
	if status == maintenance {
		return critical
	}
	return status
}

// Deadlines returns the times, in any order, at which TTLs and saved updates expire.
func (a *Agent) Deadlines() (all []time.Duration) {
	for id, c := range a.Checks {
		if c.Type == "ttl" {
			all = append(all, c.run.expires, cmp.Or(c.run.expiresEarlier, c.run.expires))
		}
		if u, found := a.saved[id]; found {
			all = append(all, u.until-a.Offset)
		}
	}
	return all
}

// Timers returns, in order, the finite TTLs and the limits of failure of the checks that have started since a time.
func (a *Agent) Timers(since time.Duration) (all []time.Duration) {
	for _, c := range a.Checks {
		if c.run.started >= since {
			all = append(all, c.spec.timers()...)
		}
	}
	slices.Sort(all)
	return all
}

// Digest returns a text that is the same at two times only if the agent had no reason to update the catalog.
func (a *Agent) Digest(now time.Duration) string {
	digest := string(marshal(a.Registry))
	for _, id := range slices.Sorted(maps.Keys(a.Checks)) {
		c := a.Checks[id]
		digest += fmt.Sprint(c.run.started, c.anyOutput)
		if c.spec.Interval != "" && c.Status == critical && c.anyOutput { // the error may name a random port
			return now.String()
		}
	}
	return digest
}

// ReadsCatalog reports whether a check depends on the servers.
func (a *Agent) ReadsCatalog() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(a.Checks)), func(c Check) bool { return c.spec.AliasNode != "" })
}
