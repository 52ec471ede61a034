package stepwise

import (
	"strings"

	"tribune/scenarios/model/agentmodel"
	"tribune/scenarios/model/apimodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/steps"
)

// Reserved returns a word by which the models would mistake what a step writes for a generated object, or "".
func Reserved(s spec.Step) string {
	isUnreadFile := s.File != "" && s.File != servicesFile && s.File != watchesFile
	switch {
	case steps.LineOf(s).IsRead():
	case strings.Contains(s.HTTP+" "+s.Body, apimodel.Marker):
		return apimodel.Marker
	case isUnreadFile && strings.Contains(s.Body, `"`+agentmodel.Prefix): // the agent's model follows all requests
		return agentmodel.Prefix
	}
	return ""
}
