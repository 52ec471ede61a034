package explain

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"tribune/internal/text"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/rtt"
	"tribune/sim/casefile"
)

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
	return b.String()
}
