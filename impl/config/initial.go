package config

import (
	"errors"
	"maps"
	"slices"

	"github.com/hashicorp/go-uuid"
)

// InitialTokens are the secrets of tokens that are created together with the initial management token,
// so that a new cluster works without a manual step.
type InitialTokens struct {
	Agents map[string]string // agent token secrets, keyed by node name or AnyNode
	DNS    string
}

// AnyNode is the key in InitialTokens.Agents of a token for all nodes, for when their names are not known in advance.
const AnyNode = "*"

func initialTokenSettings() []setting {
	return []setting{
		{"acl.tokens.initial_agents", "",
			"for servers: secrets of agent tokens to create with initial_management, by node; * is for all nodes (not in Consul)",
			func(c *Config) any { return &c.InitialTokens.Agents }},
		{"acl.tokens.initial_dns", "", "for servers: secret of a DNS token to create with initial_management (not in Consul)",
			func(c *Config) any { return &c.InitialTokens.DNS }},
	}
}

func (t InitialTokens) validate(management string) error {
	secrets := slices.Collect(maps.Values(t.Agents))
	if t.DNS != "" {
		secrets = append(secrets, t.DNS)
	}
	if len(secrets) > 0 && management == "" {
		return errors.New("acl.tokens.initial_agents and initial_dns need acl.tokens.initial_management")
	}
	seen := map[string]bool{management: true}
	for _, secret := range secrets {
		if _, err := uuid.ParseUUID(secret); err != nil || seen[secret] {
			return errors.New("acl.tokens.initial_agents and initial_dns: each secret must be a UUID, and unique")
		}
		seen[secret] = true
	}
	return nil
}
