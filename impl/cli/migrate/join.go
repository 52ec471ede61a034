package migrate

import (
	"slices"
	"strings"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/config/discover"
)

// JoinWarnings describes what the successor of a Consul agent needs if that agent uses cloud auto-join. It quotes no
// entry, since one may hold credentials.
func JoinWarnings(consul *capi.Client) []string {
	self, _ := consul.Agent().Self() // without it, `tribune validate` still warns
	var warnings []string
	for _, setting := range []struct{ key, field string }{{"retry_join", "RetryJoinLAN"}, {"retry_join_wan", "RetryJoinWAN"}} {
		entries, _ := self["DebugConfig"][setting.field].([]any)
		uses := func(text string) bool {
			return slices.ContainsFunc(entries, func(entry any) bool {
				s, _ := entry.(string)
				return strings.Contains(s, text)
			})
		}
		switch {
		case uses("provider=k8s"):
			warnings = append(warnings, setting.key+" uses cloud auto-join, but "+discover.NoKubernetes+".")
		case uses("provider="):
			warnings = append(warnings, setting.key+" uses cloud auto-join, for which each Tribune agent needs "+
				"HashiCorp's program discover: "+discover.Installation+". The entry must find Tribune's servers.")
		}
	}
	return warnings
}
