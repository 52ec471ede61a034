package migrate

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/acl"
	"tribune/impl/acl/binding"
	"tribune/impl/acl/jwtauth"
	"tribune/impl/api"
	"tribune/impl/api/names"
	"tribune/impl/fsm"
)

// Encryption is what is known about the encryption of Consul's gossip.
type Encryption int

// A snapshot does not say whether gossip is encrypted.
const (
	MaybeEncrypted Encryption = iota
	Encrypted
	Unencrypted
)

// EncryptionOfAgent asks a Consul agent whether its gossip is encrypted.
func EncryptionOfAgent(consul *capi.Client) Encryption {
	self, _ := consul.Agent().Self() // without it the warning is only less definite
	stats, _ := self["Stats"]["serf_lan"].(map[string]any)
	switch stats["encrypted"] {
	case "true":
		return Encrypted
	case "false":
		return Unencrypted
	}
	return MaybeEncrypted
}

// EncryptionOfDataDir looks for a keyring in a Consul agent's data directory. An agent can be configured to keep none.
func EncryptionOfDataDir(dir string) Encryption {
	if _, err := os.Stat(filepath.Join(dir, "serf", "local.keyring")); err == nil {
		return Encrypted
	}
	return MaybeEncrypted
}

// Warnings describes what Consul's agents keep in their data directories. No load moves it, so the operator must.
// It also names the policies whose rules are ambiguous, and the auth methods and binding rules that will not work.
func Warnings(s *fsm.State, gossip Encryption) []string {
	const keys = "its current keys are in serf/local.keyring of each data directory; after a key rotation, the one " +
		"in encrypt is stale. Copy that file to the new servers before their first start, or client agents cannot join."
	var warnings []string
	switch gossip {
	case Encrypted:
		warnings = append(warnings, "Gossip is encrypted, and "+keys)
	case MaybeEncrypted:
		warnings = append(warnings, "If gossip is encrypted, "+keys)
	}
	if !s.ACL.Empty() {
		warnings = append(warnings, "Tokens from 'acl set-agent-token' are not in the configuration. With "+
			"acl.enable_token_persistence, copy acl-tokens.json from each server's data directory to its successor; "+
			"without it, set them again on every agent.")
	}
	if n := sessionsWithAgentChecks(s); n > 0 {
		warnings = append(warnings, fmt.Sprintf("Sessions bound to an agent's health checks: %d. In spite of the grace "+
			"period, they and their locks end if that agent's successor does not start with its data directory, "+
			"or if a check then fails.", n))
	}
	for _, p := range s.ACL.Policies {
		if rules, err := acl.Parse(p.Rules); err == nil && rules.RepeatsArgument() {
			warnings = append(warnings, fmt.Sprintf("The policy %q sets an argument twice. The last value counts, as in "+
				"Consul; but until all servers run release 0.2.0, the strongest may. Remove the earlier value.", p.Name))
		}
	}
	for _, m := range s.ACL.AuthMethods {
		warnings = append(warnings, loginWarnings(m, s.ACL.BindingRules)...)
	}
	return warnings
}

// loginWarnings describes what will not work of an auth method and of those rules that belong to it.
func loginWarnings(m api.ACLAuthMethod, rules []api.ACLBindingRule) (warnings []string) {
	const failing = "The auth method %q is moved and its tokens stay valid, but new logins will fail: %v."
	config, err := jwtauth.Parse(m)
	if err != nil {
		return []string{fmt.Sprintf(failing, m.Name, err)}
	}
	if err := config.CheckMigrated(); err != nil {
		warnings = append(warnings, fmt.Sprintf(failing, m.Name, err))
	}
	for _, r := range rules {
		if !names.Equal(r.AuthMethod, m.Name) {
			continue
		}
		if err := binding.Check(r, config.Mapped()); err != nil {
			warnings = append(warnings, fmt.Sprintf("The binding rule %q of the auth method %q is moved, but will not "+
				"work: %v.", r.ID, m.Name, err))
		}
	}
	return warnings
}

// sessionsWithAgentChecks counts the sessions that depend on a check which their node's agent runs.
func sessionsWithAgentChecks(s *fsm.State) int {
	agents, n := agentNodes(s), 0
	for _, session := range s.Sessions.Sessions {
		_, hasAgent := agents[strings.ToLower(session.Node)]
		if hasAgent && (len(session.ServiceChecks) > 0 ||
			slices.ContainsFunc(session.NodeChecks, func(id string) bool { return id != api.SerfCheckID })) {
			n++
		}
	}
	return n
}
