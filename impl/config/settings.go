package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// setting is a row of the table of settings.
type setting struct {
	key  string // in files, dotted
	flag string // empty: no flag
	doc  string
	// *string, *bool, *int, *uint32, *float64, *time.Duration, *[]string, *map[string]string or
	// *map[string]time.Duration
	target func(*Config) any
}

// settings returns the table.
func settings() []setting {
	return slices.Concat(agentSettings(), clusterSettings(), httpSettings(), dnsSettings(), logSettings(),
		syslogSettings(), securitySettings(), wanSettings(),
		snapshotSettings(), aclSettings(),
		checkSettings(), limitSettings(), raftSettings(), telemetrySettings(), uiSettings())
}

func agentSettings() []setting {
	return []setting{
		{"node_name", "node", "name of this agent, unique in the datacenter; default: the host's name",
			func(c *Config) any { return &c.NodeName }},
		{"node_id", "node-id", "UUID of this agent; default: made once and kept in the data directory",
			func(c *Config) any { return &c.NodeID }},
		{"disable_host_node_id", "disable-host-node-id",
			"make the UUID at random; with false it is derived from the machine's ID",
			func(c *Config) any { return &c.RandomNodeID }},
		{"node_meta", "node-meta", "KEY:VALUE that describes the node; may be given many times",
			func(c *Config) any { return &c.NodeMeta }},
		{"datacenter", "datacenter", "datacenter of this agent", func(c *Config) any { return &c.Datacenter }},
		{"primary_datacenter", "", "datacenter that owns ACL policies, roles and global tokens; default: this one",
			func(c *Config) any { return &c.Primary }},
		{"data_dir", "data-dir", "directory for the agent's state", func(c *Config) any { return &c.DataDir }},
		{"server", "server", "run as a server", func(c *Config) any { return &c.Server }},
		{"pid_file", "pid-file", "file that holds the agent's process ID while it runs",
			func(c *Config) any { return &c.PIDFile }},
		{"auto_reload_config", "auto-reload-config", "reload the configuration when one of its files has changed",
			func(c *Config) any { return &c.AutoReload }},
		{"leave_on_terminate", "", "leave the cluster on SIGTERM; default: true in a client, false in a server",
			func(c *Config) any { return &c.Leave.OnTerminate }},
		{"skip_leave_on_interrupt", "",
			"stay in the cluster on SIGINT; default: false in a client, true in a server",
			func(c *Config) any { return &c.Leave.SkipOnInterrupt }},
		{"disable_remote_exec", "", "refuse to run the commands of `tribune exec`",
			func(c *Config) any { return &c.DisableRemoteExec }},
		{"disable_coordinates", "",
			"do not send network coordinates to the servers; sorting by distance leaves this agent out",
			func(c *Config) any { return &c.DisableCoordinates }},
	}
}

func clusterSettings() []setting {
	return []setting{
		{"bootstrap", "bootstrap", "lead a cluster of one without waiting for others; at most one server may",
			func(c *Config) any { return &c.Bootstrap }},
		{"bootstrap_expect", "bootstrap-expect", "number of servers that must be there before the first election",
			func(c *Config) any { return &c.BootstrapExpect }},
		{"retry_join", "retry-join", "agent to join at the start, tried until one answers; may be given many times",
			func(c *Config) any { return &c.Join.Retry }},
		{"start_join", "join", "old name of retry_join", func(c *Config) any { return &c.Join.Retry }},
		{"retry_interval", "retry-interval", "time between attempts to join",
			func(c *Config) any { return &c.Join.Interval }},
		{"retry_max", "retry-max", "attempts to join before the agent gives up; 0: for ever",
			func(c *Config) any { return &c.Join.Max }},
		{"rejoin_after_leave", "rejoin", "join the previous members again after the agent has left",
			func(c *Config) any { return &c.Join.Again }},
		{"reconnect_timeout", "",
			"time after which a failed member is forgotten; 8h or more, the same on all agents",
			func(c *Config) any { return &c.ReconnectTimeout }},
		{"bind_addr", "bind",
			"address for cluster communication, or a template such as {{ GetPrivateIP }}; 0.0.0.0 and [::] are all",
			func(c *Config) any { return &c.BindAddr }},
		{"serf_lan", "serf-lan-bind", "address for gossip; default: bind_addr", func(c *Config) any { return &c.SerfLAN }},
		{"advertise_addr", "advertise",
			"address at which others reach this agent; default: the bind address, or of all the only private IPv4 " +
				"address, with [::] the only public IPv6 address", func(c *Config) any { return &c.AdvertiseAddr }},
		{"advertise_addr_ipv4", "", "IPv4 address in the node's tagged addresses, beside advertise_addr",
			func(c *Config) any { return &c.Tagged.LANv4 }},
		{"advertise_addr_ipv6", "", "IPv6 address in the node's tagged addresses, beside advertise_addr",
			func(c *Config) any { return &c.Tagged.LANv6 }},
		{"advertise_addr_wan", "advertise-wan",
			"address at which other datacenters reach this agent; default: advertise_addr",
			func(c *Config) any { return &c.Tagged.WAN }},
		{"advertise_addr_wan_ipv4", "", "IPv4 address for other datacenters in the node's tagged addresses",
			func(c *Config) any { return &c.Tagged.WANv4 }},
		{"advertise_addr_wan_ipv6", "", "IPv6 address for other datacenters in the node's tagged addresses",
			func(c *Config) any { return &c.Tagged.WANv6 }},
		{"tagged_addresses", "", "more tagged addresses of the node, by name", func(c *Config) any { return &c.Tagged.More }},
		{"serf_lan_allowed_cidrs", "serf-lan-allowed-cidrs",
			"NETWORK/BITS whose agents may be members; may be given many times; default: all",
			func(c *Config) any { return &c.Gossip.Allowed }},
		{"gossip_lan.gossip_interval", "", "time between two messages of gossip; default: 200ms",
			func(c *Config) any { return &c.Gossip.Timing.GossipInterval }},
		{"gossip_lan.gossip_nodes", "", "members that get each of them; default: 3",
			func(c *Config) any { return &c.Gossip.Timing.GossipNodes }},
		{"gossip_lan.probe_interval", "", "time between two probes of members; default: 1s",
			func(c *Config) any { return &c.Gossip.Timing.ProbeInterval }},
		{"gossip_lan.probe_timeout", "", "how long a member may take to answer a probe; default: 500ms",
			func(c *Config) any { return &c.Gossip.Timing.ProbeTimeout }},
		{"gossip_lan.retransmit_mult", "", "scales how often news are passed on; default: 4",
			func(c *Config) any { return &c.Gossip.Timing.RetransmitMult }},
		{"gossip_lan.suspicion_mult", "",
			"scales how long a member is suspected before it counts as failed; default: 4",
			func(c *Config) any { return &c.Gossip.Timing.SuspicionMult }},
		{"ports.server", "server-port", "port for raft and requests between servers",
			func(c *Config) any { return &c.Ports.Server }},
		{"ports.serf_lan", "serf-lan-port", "port for gossip", func(c *Config) any { return &c.Ports.SerfLAN }},
	}
}

func httpSettings() []setting {
	return []setting{
		{"client_addr", "client", "addresses for the HTTP API and DNS, separated by spaces; empty: none",
			func(c *Config) any { return &c.ClientAddr }},
		{"addresses.http", "", "addresses for the HTTP API, also unix:///PATH; default: client_addr",
			func(c *Config) any { return &c.Addresses.HTTP }},
		{"ports.http", "http-port", "port of the HTTP API; 0 or less: none", func(c *Config) any { return &c.Ports.HTTP }},
		{"unix_sockets.user", "", "user, or its number, that owns the Unix sockets; default: the agent's",
			func(c *Config) any { return &c.UnixSocket.User }},
		{"unix_sockets.group", "", "group, or its number, that owns the Unix sockets; default: the agent's",
			func(c *Config) any { return &c.UnixSocket.Group }},
		{"unix_sockets.mode", "", "permissions of the Unix sockets, such as 0770",
			func(c *Config) any { return &c.UnixSocket.Mode }},
		{"http_config.response_headers", "", "headers that all responses of the HTTP API get",
			func(c *Config) any { return &c.HTTP.Headers }},
		{"http_config.block_endpoints", "", "paths of the HTTP API, and all that begin so, that get status 403",
			func(c *Config) any { return &c.HTTP.Blocked }},
		{"http_config.allow_write_http_from", "allow-write-http-from",
			"NETWORK/BITS whose clients may write through the HTTP API; others get status 403; default: all",
			func(c *Config) any { return &c.HTTP.Writers }},
		{"http_config.max_header_bytes", "", "most bytes of a request's header; 0: 1 MiB",
			func(c *Config) any { return &c.HTTP.MaxHeader }},
		{"http_config.merge_slashes", "", "redirect repeated slashes within keys and IDs too, as Consul always does",
			func(c *Config) any { return &c.HTTP.MergeSlashes }},
		{"http_config.use_cache", "", "answer reads with ?cached from the agent's cache",
			func(c *Config) any { return &c.HTTP.Cache }},
		{"discovery_max_stale", "",
			"let any server answer reads of the catalog and of health that do not name a consistency, if its state is no " +
				"older than this; 0: only the leader", func(c *Config) any { return &c.HTTP.MaxStale }},
		{"enable_debug", "", "serve Go's profiles under /debug/pprof", func(c *Config) any { return &c.HTTP.Profiles }},
		{"disable_http_unprintable_char_filter", "", "accept paths that hold characters that cannot be printed",
			func(c *Config) any { return &c.HTTP.AnyCharacter }},
		{"default_query_time", "default-query-time", "how long a blocking query waits that does not say how long",
			func(c *Config) any { return &c.Query.Default }},
		{"max_query_time", "max-query-time", "how long a blocking query may wait",
			func(c *Config) any { return &c.Query.Max }},
		{"disable_kv_key_validation", "", "accept keys that begin or end with a space or have .. between slashes",
			func(c *Config) any { return &c.DisableKeyValidation }},
	}
}

func dnsSettings() []setting {
	return []setting{
		{"addresses.dns", "", "addresses for DNS; default: client_addr", func(c *Config) any { return &c.Addresses.DNS }},
		{"ports.dns", "dns-port", "port of DNS, UDP and TCP; 0 or less: none", func(c *Config) any { return &c.Ports.DNS }},
		{"domain", "domain", "domain that DNS answers for", func(c *Config) any { return &c.Domain }},
		{"alt_domain", "alt-domain", "a second domain that DNS answers for", func(c *Config) any { return &c.AltDomain }},
		{"recursors", "recursor",
			"DNS server for names of other domains: IP, IP:PORT, host name or template; may be given many times",
			func(c *Config) any { return &c.DNS.Recursors }},
		{"dns_config.recursor_timeout", "", "how long a recursor may take",
			func(c *Config) any { return &c.DNS.RecursorTimeout }},
		{"dns_config.recursor_strategy", "", "in which order recursors are asked: sequential or random",
			func(c *Config) any { return (*string)(&c.DNS.RecursorStrategy) }},
		{"dns_config.allow_stale", "", "let any server answer, not only the leader",
			func(c *Config) any { return &c.DNS.AllowStale }},
		{"dns_config.max_stale", "", "age of a server's state above which the leader is asked",
			func(c *Config) any { return &c.DNS.MaxStale }},
		{"dns_config.node_ttl", "", "TTL of answers about nodes", func(c *Config) any { return &c.DNS.NodeTTL }},
		{"dns_config.service_ttl", "",
			"TTL of answers about services, by name; PREFIX* stands for all names that begin so",
			func(c *Config) any { return &c.DNS.ServiceTTL }},
		{"dns_config.only_passing", "", "leave out instances with a warning, too",
			func(c *Config) any { return &c.DNS.OnlyPassing }},
		{"dns_config.enable_truncate", "", "mark answers over UDP from which something was left out",
			func(c *Config) any { return &c.DNS.EnableTruncate }},
		{"dns_config.udp_answer_limit", "", "most records for a client that accepts 512 bytes; 0: no limit",
			func(c *Config) any { return &c.DNS.UDPAnswerLimit }},
		{"dns_config.a_record_limit", "", "most addresses in an answer; 0: no limit",
			func(c *Config) any { return &c.DNS.ARecordLimit }},
		{"dns_config.disable_compression", "", "write names in full",
			func(c *Config) any { return &c.DNS.DisableCompression }},
		{"dns_config.enable_additional_node_meta_txt", "", "add the metadata of nodes to other answers",
			func(c *Config) any { return &c.DNS.NodeMetaTXT }},
		{"dns_config.several_tags", "",
			"A.B.NAME.service asks for both tags, A and B, and not for the tag A.B (not in Consul)",
			func(c *Config) any { return &c.DNS.SeveralTags }},
		{"dns_config.soa.refresh", "", "refresh time of the SOA record, in seconds",
			func(c *Config) any { return &c.DNS.SOA.Refresh }},
		{"dns_config.soa.retry", "", "retry time of the SOA record, in seconds",
			func(c *Config) any { return &c.DNS.SOA.Retry }},
		{"dns_config.soa.expire", "", "expire time of the SOA record, in seconds",
			func(c *Config) any { return &c.DNS.SOA.Expire }},
		{"dns_config.soa.min_ttl", "", "how long resolvers may cache that a name does not exist, in seconds",
			func(c *Config) any { return &c.DNS.SOA.MinTTL }},
	}
}

func logSettings() []setting {
	return []setting{
		{"log_level", "log-level", "trace, debug, info, warn or error", func(c *Config) any { return &c.LogLevel }},
		{"log_json", "log-json", "write log lines as JSON, and nothing else", func(c *Config) any { return &c.LogJSON }},
		{"log_file", "log-file",
			"file that gets the log, too; a directory if it ends in a slash; the time becomes part of a full " +
				"file's name", func(c *Config) any { return &c.LogFile.Name }},
		{"log_rotate_bytes", "log-rotate-bytes", "size of the log file at which another is begun; 0: no limit",
			func(c *Config) any { return &c.LogFile.Bytes }},
		{"log_rotate_duration", "log-rotate-duration", "time after which another log file is begun; 0: no limit",
			func(c *Config) any { return &c.LogFile.Age }},
		{"log_rotate_max_files", "log-rotate-max-files", "older log files that are kept; 0: all; -1: none",
			func(c *Config) any { return &c.LogFile.Others }},
	}
}

func checkSettings() []setting {
	return []setting{
		{"enable_script_checks", "enable-script-checks",
			"run checks that are scripts, also of the HTTP API: its clients can run commands then",
			func(c *Config) any { return &c.Probing.Scripts }},
		{"enable_local_script_checks", "enable-local-script-checks",
			"run checks that are scripts if files define them", func(c *Config) any { return &c.Probing.LocalScripts }},
		{"check_update_interval", "",
			"how long the catalog may lag behind in a check's output while its status is the same",
			func(c *Config) any { return &c.Probing.OutputInterval }},
		{"check_output_max_size", "check_output_max_size", "most bytes that are kept of a check's output",
			func(c *Config) any { return &c.Probing.OutputMaxSize }},
		{"discard_check_output", "", "keep nothing of the output of checks",
			func(c *Config) any { return &c.Probing.DiscardOutput }},
		{"reap_critical_services", "",
			"for servers: deregister services whose check in the catalog is critical for longer than the " +
				"deregister_critical_service_after of its definition (not in Consul)",
			func(c *Config) any { return &c.ReapCriticalServices }},
	}
}

func limitSettings() []setting {
	return []setting{
		{"limits.http_max_conns_per_client", "", "most connections of a client to the HTTP API; 0: no limit",
			func(c *Config) any { return &c.HTTP.MaxConns }},
		{"limits.http_exempt_loopback", "", "lift that limit for clients on this machine (not in Consul)",
			func(c *Config) any { return &c.HTTP.ExemptLoopback }},
		{"limits.kv_max_value_size", "", "most bytes of a value in the KV store",
			func(c *Config) any { return &c.KVMaxValueSize }},
		{"limits.txn_max_req_len", "", "most bytes of a transaction, if that is more than limits.kv_max_value_size",
			func(c *Config) any { return &c.HTTP.MaxTxnLen }},
		{"limits.rpc_rate", "",
			"for clients: most requests to servers a second, others get status 429; -1: no limit",
			func(c *Config) any { return &c.RPC.Rate }},
		{"limits.rpc_max_burst", "", "for clients: requests to servers that may come at once under limits.rpc_rate",
			func(c *Config) any { return &c.RPC.Burst }},
		{"limits.rpc_client_timeout", "",
			"for clients: how long a server may take to respond, without the wait of a blocking query; after 15s a " +
				"read is sent to another server", func(c *Config) any { return &c.RPC.Timeout }},
		{"limits.rpc_max_conns_per_client", "",
			"for servers: most connections of one address to the server port; 0: no limit",
			func(c *Config) any { return &c.PortLimits.ConnsPerPeer }},
		{"limits.rpc_handshake_timeout", "",
			"for servers: how long a connection to the server port may be silent at first",
			func(c *Config) any { return &c.PortLimits.Handshake }},
		{"limits.request_limits.mode", "",
			"for servers: what is done with requests over the two limits below: disabled (nothing), permissive (they are " +
				"counted) or enforcing (they get status 429, or 503 from the leader)",
			func(c *Config) any { return &c.Requests.Mode }},
		{"limits.request_limits.read_rate", "",
			"for servers: most reads a second, ten times as many at once; -1: no limit",
			func(c *Config) any { return &c.Requests.Read }},
		{"limits.request_limits.write_rate", "", "for servers: the same for writes; 0 stops them all",
			func(c *Config) any { return &c.Requests.Write }},
		{"session_ttl_min", "", "for servers: the least TTL of a session", func(c *Config) any { return &c.SessionTTLMin }},
	}
}

func raftSettings() []setting {
	return []setting{
		{"autopilot.cleanup_dead_servers", "",
			"remove failed servers from the raft group while the others can still form a majority",
			func(c *Config) any { return &c.Autopilot.CleanupDead }},
		{"autopilot.last_contact_threshold", "",
			"time since the leader's last message after which a server counts as unhealthy",
			func(c *Config) any { return &c.Autopilot.LastContact }},
		{"autopilot.max_trailing_logs", "", "log entries that a healthy server may lack",
			func(c *Config) any { return &c.Autopilot.MaxTrailing }},
		{"autopilot.min_quorum", "", "voters that the raft group keeps, also if they have failed",
			func(c *Config) any { return &c.Autopilot.MinQuorum }},
		{"autopilot.server_stabilization_time", "",
			"time for which a new server must have been well before it votes, if there are voters enough",
			func(c *Config) any { return &c.Autopilot.Stabilization }},
		{"server_rejoin_age_max", "",
			"time after which a server that was away does not rejoin its cluster; 6h or more",
			func(c *Config) any { return &c.RejoinAge }},
		{"performance.raft_multiplier", "", "scales raft's timeouts, 1 to 10; lower finds a dead leader sooner",
			func(c *Config) any { return &c.Raft.Multiplier }},
		{"raft_snapshot_threshold", "", "log entries after which a snapshot is taken",
			func(c *Config) any { return &c.Raft.SnapshotThreshold }},
		{"raft_snapshot_interval", "", "time between checks whether a snapshot is due",
			func(c *Config) any { return &c.Raft.SnapshotInterval }},
		{"raft_trailing_logs", "", "log entries kept behind a snapshot; more helps followers that never catch up",
			func(c *Config) any { return &c.Raft.TrailingLogs }},
	}
}

// defaultText returns a setting's default in the notation of users; empty if there is none, or if
// the setting's description has it.
func (s setting) defaultText() string {
	if strings.Contains(s.doc, "default: ") {
		return ""
	}
	switch v := s.target(Default()).(type) {
	case *string:
		return *v
	case *bool:
		return strconv.FormatBool(*v)
	case *int:
		if *v != 0 {
			return strconv.Itoa(*v)
		}
	case *uint32:
		return strconv.FormatUint(uint64(*v), 10)
	case *float64:
		return strconv.FormatFloat(*v, 'g', -1, 64)
	case *time.Duration:
		switch d := *v; {
		case d%time.Minute != 0 || d == 0:
			return d.String()
		case d%time.Hour != 0:
			return fmt.Sprintf("%dm", d/time.Minute)
		default:
			return fmt.Sprintf("%dh", d/time.Hour)
		}
	}
	return ""
}
