package explain

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"tribune/impl/text"
	"tribune/scenarios/internal/rtt"
	"tribune/scenarios/spec"
	"tribune/sim/casefile"
)

// Notes lists where a run does less, or something else, than its scenario file may seem to say.
func Notes(s spec.Scenario) []string {
	notes := configNotes(s)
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

func configNotes(s spec.Scenario) (notes []string) {
	c := s.Config
	if c == nil {
		return nil
	}
	if len(c.Replaced) > 0 {
		notes = append(notes, "replaced in the simulation: "+strings.Join(c.Replaced, ", "))
	}
	if len(c.Ignored) > 0 {
		notes = append(notes, "without effect in this version of the agent: "+strings.Join(c.Ignored, ", "))
	}
	if s.Agent.RaftMultiplier != c.RaftMultiplier {
		notes = append(notes, fmt.Sprintf("agent.raft_multiplier, %d, overrides the %d of config",
			s.Agent.RaftMultiplier, c.RaftMultiplier))
	}
	return notes
}

// zones describes the zones, and the round-trip times between them.
func zones(s spec.Scenario) string {
	var b strings.Builder
	names := s.ZoneNames()
	matrix, _ := rtt.ParseInline(s.Network.RTT, names) // nil if the scenario has none
	for _, zone := range names {
		servers := "no server"
		if found := s.InZone(zone, s.ServersOf(0)); len(found) > 0 {
			servers = strings.Join(found, ", ")
		}
		agents := text.Count(len(s.InZone(zone, s.AgentNames())), "client agent")
		fmt.Fprintf(&b, "The zone %s has %s and %s.", zone, servers, agents)
		var times []string
		for _, other := range names {
			if d := matrix.Between(zone, other); d > 0 {
				times = append(times, fmt.Sprintf("%v to %s", d, other))
			}
		}
		if len(times) > 0 {
			fmt.Fprintf(&b, " Round trips take %s.", strings.Join(times, ", "))
		}
		b.WriteString("\n")
	}
	return b.String()
}

// configuration describes the operator's own settings.
func configuration(s spec.Scenario) string {
	c := s.Config
	if c == nil {
		return ""
	}
	var b strings.Builder
	b.WriteString("The agents run with the section config, and otherwise with their own defaults.\n")
	list := func(role string, settings casefile.JSON) {
		var values map[string]casefile.JSON
		_ = settings.Decode(&values) // package format has made it a map
		for _, key := range slices.Sorted(maps.Keys(values)) {
			if !slices.Contains(c.Replaced, key) {
				fmt.Fprintf(&b, "  %s: %s = %s\n", role, key, values[key])
			}
		}
	}
	list("servers", c.Servers)
	list("client agents", c.Agents)
	for _, note := range configNotes(s) {
		fmt.Fprintf(&b, "  %s\n", note)
	}
	return b.String()
}
