package format

import (
	"path/filepath"
	"slices"
	"strings"

	"tribune/impl/config"
	"tribune/scenarios/cluster/siteconfig"
	"tribune/sim/casefile"
)

// readConfig replaces the sources in the section config by their settings, and derives its other fields.
func (c *checker) readConfig() {
	s := c.scenario
	site := s.Config
	if site == nil {
		return
	}
	servers := c.readSettings("config.servers", siteconfig.Server, &site.Servers)
	agents := c.readSettings("config.agents", siteconfig.Client, &site.Agents)
	if c.err != nil {
		return
	}
	site.All = ""
	site.RaftMultiplier = servers.Raft.Multiplier
	site.LeaseReads = servers.Raft.LeaseReads
	site.ACLs = servers.ACL.Enabled
	site.TLS = servers.TLS != config.TLS{} || agents.TLS != config.TLS{}
	site.AutoEncrypt = agents.AutoEncrypt.TLS
	site.ServersLeave = servers.Leave.OnTerminate
	site.AgentsLeave = agents.Leave.OnTerminate
	if c.given("agent.raft_multiplier") {
		site.MultiplierRepeated = s.Agent.RaftMultiplier == site.RaftMultiplier
	} else {
		s.Agent.RaftMultiplier = site.RaftMultiplier
	}
	if s.Topology.Agents > 0 && (shutsOut(servers.Encrypt, agents.Encrypt) || shutsOut(agents.Encrypt, servers.Encrypt)) {
		c.fail("config", "config: only one of servers and agents has a gossip key (encrypt), so they cannot form a "+
			"cluster; give it to both")
	}
}

// shutsOut reports whether an agent requires encrypted gossip of another that has no key.
func shutsOut(one, other config.Encrypt) bool {
	return one.Key != "" && other.Key == "" && (one.VerifyIncoming || one.VerifyOutgoing)
}

// readSettings replaces the sources of one role by its settings, and returns their configuration; nil after an error.
func (c *checker) readSettings(path string, role siteconfig.Role, sources *casefile.JSON) *config.Config {
	site := c.scenario.Config
	var loaded *config.Config
	settings, err := siteconfig.Read(role, filepath.Dir(c.file), *sources, site.All)
	if err == nil {
		loaded, err = siteconfig.Load(role, settings.Values)
	}
	if err != nil {
		where := path
		if site.All != "" {
			where += " with config.all"
		}
		c.fail(path, "%s: %s", where, strings.ReplaceAll(err.Error(), "\n", "; "))
		return nil
	}
	*sources = settings.Values
	site.Replaced = union(site.Replaced, settings.Replaced)
	site.Ignored = union(site.Ignored, settings.Ignored)
	return loaded
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// config checks that the applications of a site can work with the operator's configuration.
func (c *checker) config() {
	s := c.scenario
	if s.Config == nil {
		return
	}
	if obstacle := siteconfig.Obstacle(*s); obstacle != "" && s.IsSite() {
		c.fail("config", "config: the applications cannot work even without a fault: %s", obstacle)
	}
}
