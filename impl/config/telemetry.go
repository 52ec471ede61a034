package config

// Telemetry lists the sinks for the agent's metrics (Consul documentation: Agent Configuration,
// telemetry). Addresses are HOST:PORT; an empty one is not used.
type Telemetry struct {
	Statsd, Statsite, DogStatsd string
	Tags                        []string // for DogStatsd
	NoHostName                  bool     // omit the host name from gauge names
	ConsulCompatible            bool     // export timers to Prometheus as Consul does
}

func telemetrySettings() []setting {
	return []setting{
		{"telemetry.statsd_address", "", "HOST:PORT of a statsd server that receives metrics, over UDP",
			func(c *Config) any { return &c.Telemetry.Statsd }},
		{"telemetry.statsite_address", "", "HOST:PORT of a statsite server that receives metrics, over TCP",
			func(c *Config) any { return &c.Telemetry.Statsite }},
		{"telemetry.dogstatsd_addr", "",
			"HOST:PORT of a DogStatsD server that receives metrics, with their labels as tags",
			func(c *Config) any { return &c.Telemetry.DogStatsd }},
		{"telemetry.dogstatsd_tags", "", "additional tags for metrics sent to DogStatsD",
			func(c *Config) any { return &c.Telemetry.Tags }},
		{"telemetry.disable_hostname", "",
			"omit the host name from gauge names for statsd, statsite and the JSON of /v1/agent/metrics; if " +
				"false, the JSON has each gauge under both names",
			func(c *Config) any { return &c.Telemetry.NoHostName }},
		{"telemetry.consul_compatible", "",
			"for dashboards made for Consul: export timers to Prometheus as summaries with quantiles, and time the " +
				"resolution of ACL tokens",
			func(c *Config) any { return &c.Telemetry.ConsulCompatible }},
	}
}
