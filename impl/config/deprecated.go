package config

// Again is the former name of Reload.
//
// Deprecated: Use [Config.Reload].
func (c *Config) Again() (*Config, error) { return c.Reload() }

// Fixed is the former name of NeedsRestart.
//
// Deprecated: Use [Config.NeedsRestart].
func (c *Config) Fixed(other *Config) []string { return c.NeedsRestart(other) }
