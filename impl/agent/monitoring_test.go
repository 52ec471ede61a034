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
	used := map[string][]string{}
	for _, name := range []string{"dashboard.json", "alerts.yml"} {
		b, err := os.ReadFile("../../packaging/linux/usr/share/tribune/monitoring/" + name)
		if used[name] = regexp.MustCompile(`\bconsul_\w+`).FindAllString(string(b), -1); len(used[name]) == 0 {
			t.Fatalf("%s names no metric: %v", name, err)
		}
	}
	inWorld(t, func(w world) {
		exposed := ""
		for i, role := range []func(*config.Config){withScheduledSnapshots, joinServers(1, false)} {
			m := w.machine(i + 1)
			a := m.start(role)
			defer w.close(a)
			m.waitReady(a)
			_, body, _ := m.request(a, "GET", "/v1/agent/metrics?format=prometheus", "")
			exposed += body
		}
		for file, names := range used {
			for _, name := range names {
				if !strings.Contains(exposed, "\n"+name+" ") && !strings.Contains(exposed, "\n"+name+"{") {
					w.Errorf("%s uses %s, which no agent exposes", file, name)
				}
			}
		}
	})
}
