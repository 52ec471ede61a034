package explain

import (
	"fmt"
	"slices"
	"strings"

	"tribune/impl/config"
	"tribune/internal/text"
	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/cluster/siteconfig"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/measure"
	"tribune/scenarios/spec/rtt"
	"tribune/scenarios/workload"
)

// Notes lists where a run does less, or something else, than its scenario file may seem to say.
func Notes(s spec.Scenario) []string {
	return slices.Concat(configNotes(s), timingNotes(s), zeroNotes(s), unusedKeyNotes(s), faultNotes(s), habitNotes(s),
		auditNotes(s), lossNotes(s))
}

// FirstJoins says how the first joins of a large cluster affect a run with faults. It returns "" for other runs.
func FirstJoins(s spec.Scenario) string {
	counted := fmt.Sprintf("; traffic and events count from %v", s.SettledAt())
	switch {
	case !s.IsLarge() || len(s.Faults) == 0:
		return ""
	case s.SettledAt() == 0:
		return "the first joins spread by gossip and may delay other news, since a fault comes before the cluster can have formed"
	case s.RealJoins:
		return "the first joins spread by gossip, which may take minutes and delay other news" + counted
	}
	return fmt.Sprintf("the first joins bypass gossip until %v, so that the faults meet a settled cluster "+
		"(real_joins: true turns that off)", s.BypassEnd()) + counted
}

// maxRecoverableLoss is the highest steady packet loss that leaves ample room in the default limits of the recovery.
const maxRecoverableLoss = 0.15

// lossNotes points out a heavy loss that does not end with the faults.
func lossNotes(s spec.Scenario) []string {
	if s.Network.Loss <= maxRecoverableLoss || slices.Contains(s.Ambiguous, "network.loss") {
		return nil
	}
	return []string{fmt.Sprintf("network.loss goes on after the fault phase, so the check recovery may fail without a bug; "+
		"for a loss that ends, write faults: [{kind: loss, rate: %.3g%%}]", 100*s.Network.Loss)}
}

func configNotes(s spec.Scenario) (notes []string) {
	c := s.Config
	if c == nil {
		return nil
	}
	if obstacle := siteconfig.Obstacle(s); obstacle != "" { // a site is refused for it
		notes = append(notes, obstacle)
	}
	if len(c.Replaced) > 0 {
		notes = append(notes, "replaced in the simulation: "+strings.Join(c.Replaced, ", "))
	}
	if len(c.Ignored) > 0 {
		notes = append(notes, "without effect in this version of the agent: "+strings.Join(c.Ignored, ", "))
	}
	for _, u := range siteconfig.UnusedIn(s, machine.Job) {
		notes = append(notes, fmt.Sprintf("without effect on the applications, since %s: %s",
			u.Reason, strings.Join(u.Keys, ", ")))
	}
	hasOwnMultiplier := c.RaftMultiplier != config.Default().Raft.Multiplier // otherwise RaftTiming says it all
	if hasOwnMultiplier && s.Agent.RaftMultiplier != c.RaftMultiplier {
		notes = append(notes, fmt.Sprintf("agent.raft_multiplier, %d, overrides the %d of config",
			s.Agent.RaftMultiplier, c.RaftMultiplier))
	}
	return notes
}

// timingNotes points out a site whose agents are faster than real ones.
func timingNotes(s spec.Scenario) []string {
	if !s.IsSite() || s.Config != nil || s.Storm || s.IsStepwise() {
		return nil
	}
	defaults := config.Default()
	differences := fmt.Sprintf("joins are retried sooner than after %v, and client agents do not leave when they are "+
		"restarted", defaults.Join.Interval)
	if s.Agent.RaftMultiplier < defaults.Raft.Multiplier {
		differences = fmt.Sprintf("the raft multiplier is %d instead of %d, %s",
			s.Agent.RaftMultiplier, defaults.Raft.Multiplier, differences)
	}
	return []string{"without the section config the agents have the simulator's fast timing: " + differences +
		"; for the agent's defaults, add config: {}"}
}

func zeroNotes(s spec.Scenario) (notes []string) {
	instead := map[string]string{
		"network.latency":   "the model " + s.Network.Model + " sets the latency",
		"network.bandwidth": "the model " + s.Network.Model + " sets the bandwidth",
		"disk.sync":         "the disks have their default latency",
		"disk.write":        "the disks have their default latency",
		"recovery.members":  fmt.Sprint("the limit is ", s.Recovery.Members),
	}
	for dc := range s.Datacenters {
		key := fmt.Sprintf("datacenters[%d].servers", dc)
		instead[key] = spec.DatacenterName(dc) + " has " + text.Count(len(s.ServersOf(dc)), "server")
	}
	for _, key := range s.Zeros {
		notes = append(notes, fmt.Sprintf("%s is 0, which counts as no value: %s", key, instead[key]))
	}
	return notes
}

// unusedKeyNotes names the keys of a scenario that the rest of it leaves without effect.
func unusedKeyNotes(s spec.Scenario) (notes []string) {
	defaults := spec.Defaults().Workload
	hasContenders := s.Storm || s.Focus != "" || s.Workload.Groups[spec.Contenders] > 0 // a storm chooses for itself
	if !hasContenders && s.Workload.LockDelay != defaults.LockDelay {
		notes = append(notes, "workload.lock_delay has no effect: it is for workload.contenders, and there are none; "+
			"a site has applications.lock_delay")
	}
	if !hasContenders && s.Workload.Sessions != defaults.Sessions {
		notes = append(notes, "workload.sessions has no effect: it is for workload.contenders, and there are none")
	}
	if s.Workload.ValueSize > 0 && s.IsSite() {
		notes = append(notes, "workload.value_size has no effect on the applications of a site: "+
			"its measures and limits, such as write_outage and write_latency, are those of their small values")
	}
	if s.Workload.ValueSize > 0 && len(s.Datacenters) > 1 {
		notes = append(notes, "workload.value_size has no effect on requests between datacenters: remote_outage is that of small values")
	}
	if matrix, err := rtt.ParseInline(s.Network.RTT, s.ZoneNames()); err == nil && s.Network.Latency.Duration > 0 {
		where := "between zones"
		if !slices.ContainsFunc(s.ZoneNames(), func(zone string) bool { return matrix.Between(zone, zone) == 0 }) {
			where = "between and within zones"
		}
		notes = append(notes, "network.latency has no effect "+where+": network.rtt overrides it")
	}
	return notes
}

func faultNotes(s spec.Scenario) (notes []string) {
	for i, f := range s.Faults {
		if f.IsBaseline() {
			notes = append(notes, fmt.Sprintf("faults[%d] (%s) has the strength 0, so it changes nothing: "+
				"it is only a baseline", i, f.Kind))
		}
	}
	for _, kind := range spec.Kinds() {
		var timed, untimed bool
		for _, f := range s.Faults {
			if f.Kind == kind.Name {
				timed = timed || f.For.Duration > 0
				untimed = untimed || f.For.Duration == 0
			}
		}
		if kind.Restarts && untimed {
			notes = append(notes, fmt.Sprintf(`after %s without "for" the process is started again at once; `+
				`to keep it down, add for: %v`, kind.Name, s.Duration))
		}
		if kind.Instant && timed && !s.Allow.MissedFaults { // generated faults all have a duration
			notes = append(notes, fmt.Sprintf(`%s happens in an instant: "for" neither prolongs nor undoes it`, kind.Name))
		}
	}
	return notes
}

func auditNotes(s spec.Scenario) []string {
	needed := workload.FaultPhase(s)
	if needed == s.End() {
		return nil
	}
	return []string{fmt.Sprintf("the fault phase lasts up to %v instead of %v, since the audits may take that long", needed, s.End())}
}

// Unmeasured lists what a user may expect a run to measure, and what its results lack.
func Unmeasured(s spec.Scenario, results measure.Results) []string {
	notes := unmeasuredOfSite(s, results)
	if len(s.Datacenters) > 1 && !s.Storm && len(results.Values) > 0 {
		notes = append(notes, "not measured: gossip and coordinates of the WAN; "+
			"all measures but remote_outage cover only the first datacenter")
	}
	return notes
}

// unmeasuredOfSite lists the measures that a run of a site should have, and that its results lack.
func unmeasuredOfSite(s spec.Scenario, results measure.Results) []string {
	ofOperator := !s.Storm && (s.IsSite() || s.Config != nil) // other scenarios are about their checks
	if !ofOperator || len(results.Values) == 0 {              // a run without any value has no result
		return nil
	}
	var (
		reasons []string                // in the order of the measures
		lacking = map[string][]string{} // by reason
	)
	for _, d := range measure.Table() {
		for _, zone := range lackingZones(s, results, d) {
			reason := whyUnmeasured(s, d, zone)
			if lacking[reason] == nil {
				reasons = append(reasons, reason)
			}
			lacking[reason] = append(lacking[reason], d.Name.In(zone))
		}
	}
	var notes []string
	for _, reason := range reasons {
		notes = append(notes, fmt.Sprintf("not measured, since %s: %s", reason, strings.Join(lacking[reason], ", ")))
	}
	return notes
}

// lackingZones returns the zones that should have a value of a measure and have none; only "" if the site has none.
func lackingZones(s spec.Scenario, results measure.Results, d measure.Definition) []string {
	lacks := func(zone string) bool {
		_, measured := results.Get(d.Name, zone)
		return !measured
	}
	switch {
	case d.Name == measure.Detection:
		return nil // it is missing only if no node failed
	case !s.MayMeasure(d.Name) && !isOfDNS(d.Name):
		return nil // the scenario does not ask for it, as with user events
	case isOfDNS(d.Name) && !s.IsSite():
		return nil // without client agents or zones, nobody expects lookups
	case lacks(""):
		return []string{""}
	case d.ByZone && s.IsSite():
		return slices.DeleteFunc(s.ZoneNames(), func(zone string) bool { return !lacks(zone) })
	}
	return nil
}

func isOfDNS(name measure.Name) bool {
	return name == measure.DNSDead || name == measure.DNSMissing || name == measure.DNSFailed
}

func isOfSessions(name measure.Name) bool {
	return name == measure.SessionsEnded || name == measure.SessionsLost || name == measure.LockOutage
}

// whyUnmeasured continues "since", for a measure that a zone or the whole site lacks.
func whyUnmeasured(s spec.Scenario, d measure.Definition, zone string) string {
	agents := s.AgentNames()
	if zone != "" {
		agents = s.InZone(zone, agents)
	}
	switch {
	case (isOfDNS(d.Name) || d.Name == measure.Failover) && len(agents) == 0:
		return "only the applications of client agents use DNS"
	case isOfDNS(d.Name):
		return "no lookup got a right answer"
	case d.Name == measure.Failover:
		return "some instance in the first datacenter was always usable; the fault service-down stops them"
	case isOfSessions(d.Name) && siteconfig.SessionTTLMin(s) > s.ApplicationsOrDefaults().SessionTTL.Duration:
		return fmt.Sprintf("applications.session_ttl, %v, is below the servers' session_ttl_min",
			s.ApplicationsOrDefaults().SessionTTL)
	case isOfSessions(d.Name):
		return "no application could create a session"
	}
	return "the run lacked " + d.Needs
}
