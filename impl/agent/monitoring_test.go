package agent_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"tribune/impl/config"
)

// TestMonitoringFilesUseExistingMetrics checks the packaged dashboard and alert rules.
func TestMonitoringFilesUseExistingMetrics(t *testing.T) {
	namesByFile := map[string][]string{}
	for _, name := range []string{"dashboard.json", "alerts.yml"} {
		b, err := os.ReadFile("../../packaging/linux/usr/share/tribune/monitoring/" + name)
		namesByFile[name] = regexp.MustCompile(`\bconsul_\w+`).FindAllString(string(b), -1)
		if len(namesByFile[name]) == 0 {
			t.Fatalf("found no metric name in %s (read error: %v), want at least one", name, err)
		}
	}
	inWorld(t, func(w world) {
		exposition := ""
		inSecondary := func(c *config.Config) {
			c.Datacenter, c.Primary = "dc2", "dc1"
			c.ACL.Enabled, c.ACL.Tokens.AgentRecovery = true, root
			c.ACL.Tokens.Default = root // for the scrape, since the primary is unreachable
		}
		for i, role := range []func(*config.Config){withScheduledSnapshots, joinServers(1, false), inSecondary} {
			m := w.machine(i + 1)
			a := m.start(role)
			defer w.close(a)
			m.waitReady(a)
			_, body, _ := m.request(a, "GET", "/v1/agent/metrics?format=prometheus", "")
			exposition += body
		}
		for file, names := range namesByFile {
			for _, name := range names {
				if !strings.Contains(exposition, "\n"+name+" ") && !strings.Contains(exposition, "\n"+name+"{") {
					w.Errorf("%s uses %s, which no agent exposes", file, name)
				}
			}
		}
	})
}
