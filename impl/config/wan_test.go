package config_test

import (
	"strings"
	"testing"

	"tribune/impl/config"
)

func TestWANPortConflicts(t *testing.T) {
	for settings, conflict := range map[string]bool{
		`ports { serf_wan = 8302 }`:                         false,
		`ports { serf_wan = 8300 }`:                         true,
		`ports { serf_wan = 8301 }`:                         true,
		`ports { serf_wan = 8500 }`:                         false, // HTTP listens on another address
		`ports { serf_wan = 8500 } client_addr = "0.0.0.0"`: true,
		`ports { serf_wan = 8300 } serf_wan = "10.0.0.2"`:   false,
	} {
		c := config.Default()
		c.Server, c.BindAddr = true, "10.0.0.1"
		if err := c.Merge([]byte(settings), false); err != nil {
			t.Fatalf("Merge(%q) = %v", settings, err)
		}
		err := c.Expand()
		warned := strings.Contains(strings.Join(c.Warnings, "\n"), "is already used by this agent")
		if err != nil || warned != conflict || (c.WAN.Port == -1) != conflict {
			t.Errorf("Expand() with %s = %v, WAN port %d, warnings %q; want a conflict: %t",
				settings, err, c.WAN.Port, c.Warnings, conflict)
		}
	}
}
