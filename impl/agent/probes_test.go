package agent_test

import (
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"tribune/impl/config"
)

// The container's health check and the probes of Kubernetes' client agents pass without a server and a token.
func TestPackagedProbes(t *testing.T) {
	var probes [][]string
	for _, file := range []string{"container/Dockerfile", "kubernetes/tribune.yaml", "kubernetes/secure/tribune.yaml"} {
		b, err := os.ReadFile("../../packaging/" + file)
		if err != nil {
			t.Fatal(err)
		}
		parts := strings.Split(string(b), "kind: DaemonSet")
		found := regexp.MustCompile(`httpGet: \{path: (\S+),|(?:command:|HEALTHCHECK .* CMD) \["?tribune"?, (.*)\]`).
			FindAllStringSubmatch(parts[len(parts)-1], -1)
		if len(found) == 0 {
			t.Errorf("%s has no probes, want at least one", file)
		}
		probes = append(probes, found...)
	}
	inWorld(t, func(w world) {
		a := w.startWANAgent(1, func(c *config.Config) {
			c.Server, c.BootstrapExpect = false, 0
			c.ACL.Enabled, c.ACL.DefaultPolicy = true, "deny"
		})
		defer a.stop()
		for _, probe := range probes {
			if path := probe[1]; path != "" {
				a.expect("GET", path, "", http.StatusOK, "")
			} else {
				a.wantCommand(strings.NewReplacer(`"`, "", ",", "").Replace(probe[2]), 0)
			}
		}
	})
}
