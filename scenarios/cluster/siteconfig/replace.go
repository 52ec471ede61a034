package siteconfig

import (
	"fmt"
	"path"
	"slices"
	"time"

	"tribune/impl/config"
	"tribune/scenarios/cluster/secrets"
	"tribune/sim/casefile"
)

// simulated returns what a simulation can use of the settings that c has read.
func simulated(c *config.Config) Settings {
	s := Settings{Ignored: c.Ignored()}
	explicit := c.Explicit()
	delete(explicit, "server") // the role says the same
	values := map[string]any{}
	if datacenter, _ := explicit["acl_datacenter"].(string); datacenter != "" {
		values["acl.enabled"] = true // implied by the old key, unless it is set too
	}
	for key, value := range explicit {
		if kept, ok := keep(key, value); ok {
			values[key] = kept
			continue
		}
		s.Replaced = append(s.Replaced, key)
		if substitute, ok := standIn(key); ok && value == "" {
			values[key] = "" // it may override a more general key
		} else if ok {
			values[key] = substitute
		}
	}
	if c.Ports.HTTPS > 0 {
		values["ports.https"] = secrets.HTTPSPort
	}
	if len(c.Services) > 0 {
		values["services"] = services(c.Services)
		s.Replaced = append(s.Replaced, "services")
	}
	if len(c.Checks) > 0 {
		values["checks"] = checks(c.Checks)
		s.Replaced = append(s.Replaced, "checks")
	}
	if len(c.Watches) > 0 {
		s.Replaced = append(s.Replaced, "watches")
	}
	slices.Sort(s.Replaced)
	s.Values = casefile.ToJSON(values)
	return s
}

// keep returns a setting's value in the form of a file, if the simulation uses it as it is. Numbers, durations and
// switches are kept unless they are listed here. Text is kept only if it is listed, so that a secret or an address
// in a new setting of the agent cannot slip through.
func keep(key string, value any) (kept any, ok bool) {
	ofMachine := matches(key, "ports.*", "bootstrap*", "log_*", "enable_syslog", "auto_reload_config",
		"disable_host_node_id", "enable_*script_checks", "standalone")
	hidesInstances := key == "dns_config.a_record_limit" // the checks of DNS need whole answers
	if ofMachine || hidesInstances {
		return nil, false
	}
	switch value := value.(type) {
	case bool, int, uint32:
		return value, true
	case time.Duration, float64: // JSON has no infinite numbers
		return fmt.Sprint(value), true
	case map[string]time.Duration:
		texts := map[string]string{}
		for name, d := range value {
			texts[name] = d.String()
		}
		return texts, true
	}
	return value, matches(key, "acl?default_policy", "acl?down_policy", "*tls_min_version", "*tls_cipher_suites",
		"limits.request_limits.mode", "dns_config.recursor_strategy")
}

// standIn returns the simulation's own value for a key that turns encryption on.
func standIn(key string) (value string, ok bool) {
	switch {
	case key == "encrypt":
		return secrets.GossipKey, true
	case matches(key, "*ca_file", "*ca_path"):
		return secrets.CAFile, true
	case matches(key, "*cert_file"):
		return secrets.CertFile, true
	case matches(key, "*key_file"):
		return secrets.KeyFile, true
	}
	return "", false
}

func matches(key string, patterns ...string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		ok, _ := path.Match(pattern, key) // the patterns are valid
		return ok
	})
}
