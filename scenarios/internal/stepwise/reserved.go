package stepwise

import (
	"regexp"
	"strings"

	"tribune/scenarios/internal/model/agentmodel"
	"tribune/scenarios/internal/model/apimodel"
	"tribune/scenarios/internal/steps"
	"tribune/scenarios/spec"
)

// reservedPrefix matches the beginning of a name in the model of the agent or in that of DNS.
var reservedPrefix = regexp.MustCompile(`["/](` + agentmodel.Prefix + `|` + zonePrefix + `)`)

// Reserved returns a word by which the models would mistake what a step writes for a generated object, or "".
func Reserved(s spec.Step) string {
	if steps.LineOf(s).IsRead() {
		return ""
	}
	written := s.HTTP + " " + s.Body
	if strings.Contains(written, apimodel.Marker) {
		return apimodel.Marker
	}
	if m := reservedPrefix.FindStringSubmatch(written); m != nil {
		return m[1]
	}
	return ""
}
