package agent

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/metrics"
	"tribune/impl/base/revision"
	"tribune/impl/config"
	"tribune/impl/config/discover"
)

// Self describes the agent.
func (a httpAgent) Self() api.AgentSelf {
	c := a.config
	self := api.AgentSelf{
		Config:      a.Identity(),
		DebugConfig: debugConfig(c, a.Advertise()),
		Stats:       a.backend.Stats(),
		Meta:        a.local.Node().Meta,
	}
	self.Stats["agent"] = a.registrationStats()
	self.Coord = a.Coordinate()
	for _, m := range a.Members() {
		if m.Name == c.NodeName {
			self.Member = m
		}
	}
	return self
}

// registrationStats counts the agent's services and checks.
func (a httpAgent) registrationStats() map[string]string {
	checks := a.local.Checks()
	ttl := 0
	for _, c := range checks {
		if c.Type == "ttl" {
			ttl++
		}
	}
	return map[string]string{
		"services": strconv.Itoa(len(a.local.Services())), "checks": strconv.Itoa(len(checks)),
		"check_ttls": strconv.Itoa(ttl), "check_monitors": strconv.Itoa(len(checks) - ttl),
	}
}

// Identity implements httpapi.Agent.
func (a httpAgent) Identity() api.AgentConfig {
	c, commit := a.config, revision.Current()
	return api.AgentConfig{
		Datacenter: c.Datacenter, PrimaryDatacenter: cmp.Or(c.Primary, c.Datacenter),
		NodeName: c.NodeName, NodeID: c.NodeID,
		Server: c.Server, Version: api.ConsulVersion, TribuneVersion: Version, SessionTTLMin: c.SessionTTLMin,
		Revision: commit.ID, BuildDate: commit.Date,
	}
}

// metricsRetention is reported as the retention time of metrics, and has no effect on them. Without a retention
// time, tools assume that the agent serves no Prometheus metrics.
const metricsRetention = 100 * 365 * 24 * time.Hour

// debugConfig returns the startup configuration under Consul's internal names, which some tools
// read though Consul does not guarantee them.
func debugConfig(c *config.Config, advertise string) map[string]any {
	gossip := func(address string) string {
		return "tcp://" + net.JoinHostPort(address, strconv.Itoa(c.Ports.SerfLAN))
	}
	return map[string]any{
		"AdvertiseAddrLAN": advertise, "BindAddr": c.BindAddr, "SerfAdvertiseAddrLAN": gossip(advertise),
		"SerfBindAddrLAN": gossip(cmp.Or(c.SerfLAN, c.BindAddr)), "ClientAddrs": strings.Fields(c.ClientAddr),
		"Bootstrap": c.Bootstrap, "BootstrapExpect": c.BootstrapExpect, "ServerMode": c.Server,
		"DataDir": c.DataDir, "Datacenter": c.Datacenter, "PrimaryDatacenter": cmp.Or(c.Primary, c.Datacenter),
		"NodeID": c.NodeID, "NodeMeta": c.NodeMeta, "NodeName": c.NodeName, "Version": api.ConsulVersion,
		"LogLevel": c.LogLevel, "Logging": map[string]any{"LogLevel": c.LogLevel, "LogJSON": c.LogJSON},
		"HTTPPort": c.Ports.HTTP, "DNSPort": c.Ports.DNS, "ServerPort": c.Ports.Server, "SerfPortLAN": c.Ports.SerfLAN,
		"HTTPSPort": cmp.Or(c.Ports.HTTPS, -1), "DNSAddrs": dnsURLs(c),
		"ConnectEnabled": false, "GRPCPort": -1, "GRPCTLSPort": -1, // no service mesh; Nomad warns if these are missing
		"DNSDomain": c.Domain, "DNSAltDomain": c.AltDomain, "DNSRecursors": c.DNS.Recursors,
		"DNSAllowStale": c.DNS.AllowStale, "DNSMaxStale": c.DNS.MaxStale.String(),
		"DNSNodeTTL": c.DNS.NodeTTL.String(), "DNSOnlyPassing": c.DNS.OnlyPassing,
		"RetryJoinLAN":         redactJoin(c.Join.Retry),
		"RetryJoinIntervalLAN": c.Join.Interval.String(), "RetryJoinMaxAttemptsLAN": c.Join.Max,
		"AdvertiseAddrWAN": cmp.Or(c.Tagged.WAN, advertise), "SerfPortWAN": c.WAN.Port,
		"RetryJoinWAN": redactJoin(c.WAN.Join.Retry), "TranslateWANAddrs": c.WAN.Translate,
		"LeaveOnTerm": c.Leave.OnTerminate, "SkipLeaveOnInt": c.Leave.SkipOnInterrupt,
		"EnableRemoteScriptChecks": c.Probing.Scripts, "EnableLocalScriptChecks": c.Probing.Scripts || c.Probing.LocalScripts,
		"CheckUpdateInterval": c.Probing.OutputInterval.String(), "CheckOutputMaxSize": c.Probing.OutputMaxSize,
		"DiscardCheckOutput":    c.Probing.DiscardOutput,
		"RaftSnapshotThreshold": c.Raft.SnapshotThreshold, "RaftSnapshotInterval": c.Raft.SnapshotInterval.String(),
		"RaftTrailingLogs":  c.Raft.TrailingLogs,
		"DisableRemoteExec": c.DisableRemoteExec, "HTTPMaxConnsPerClient": c.HTTP.MaxConns,
		"KVMaxValueSize": c.KVMaxValueSize,
		"SessionTTLMin":  c.SessionTTLMin.String(),
		"ACLsEnabled":    c.ACL.Enabled, "ACLTokenReplication": c.ACL.TokenReplication,
		"ACLResolverSettings": map[string]any{
			"ACLsEnabled": c.ACL.Enabled, "ACLDefaultPolicy": c.ACL.DefaultPolicy, "ACLDownPolicy": c.ACL.DownPolicy,
			"ACLTokenTTL": c.ACL.TTL().String(),
		},
		"Telemetry": map[string]any{
			"Disable": false, "DisableHostname": true, "MetricsPrefix": metrics.Prefix,
			"PrometheusOpts": map[string]any{"Expiration": metricsRetention.String()},
		},
	}
}

// redactJoin returns the entries of retry_join or retry_join_wan without their secrets.
func redactJoin(entries []string) []string {
	redacted := slices.Clone(entries)
	for i, entry := range entries {
		redacted[i] = discover.Redact(entry)
	}
	return redacted
}

// dnsURLs returns the addresses of the DNS server, as in "udp://IP:PORT".
func dnsURLs(c *config.Config) []string {
	urls := []string{}
	for _, network := range []string{"tcp", "udp"} {
		for _, address := range dnsAddresses(c) {
			urls = append(urls, network+"://"+address)
		}
	}
	return urls
}
