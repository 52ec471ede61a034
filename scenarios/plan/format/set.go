package format

import (
	"regexp"
	"slices"

	"tribune/sim/casefile"
)

// agentSetting matches a key of the agents' configuration, such as config.servers.performance.raft_multiplier.
var agentSetting = regexp.MustCompile(`(?i)^(config\.\w+)(\.\D.*)$`)

// layerAgentSettings turns each setting of the agents' configuration into a further element of its list under config.
// The agent's loader then merges it with the earlier elements, which may be files.
func layerAgentSettings(settings []casefile.Setting) []casefile.Setting {
	layered := slices.Clone(settings)
	for i, s := range layered {
		layered[i].Key = agentSetting.ReplaceAllString(s.Key, "${1}[+]${2}")
	}
	return layered
}
