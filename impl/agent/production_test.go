package agent_test

import (
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"tribune/impl/agent"
	"tribune/impl/config"
)

// TestConsulConfigurations starts a server and a client agent with files like those that
// configuration management tools generate for Consul.
func TestConsulConfigurations(t *testing.T) {
	texts := map[string]string{}
	for _, file := range []string{"consul-server.hcl", "consul-client.json"} {
		text, err := os.ReadFile("testdata/" + file)
		if err != nil {
			t.Fatal(err)
		}
		texts[file] = string(text)
	}
	inWorld(t, func(w world) {
		start := func(m machine, file string) (*agent.Agent, []string) {
			m.writeEtcFile("/etc/"+file, texts[file])
			c, err := config.Load([]string{"-config-file", "/etc/" + file})
			w.must(err)
			a, err := m.tryStartWith(c, slog.DiscardHandler)
			w.must(err)
			return a, c.Warnings
		}
		server, warnings := start(w.machine(1), "consul-server.hcl")
		if len(warnings) != 1 || !strings.HasPrefix(warnings[0], "settings without effect in this version: ") ||
			!strings.Contains(warnings[0], "connect, ") {
			w.Errorf("warnings of the server = %q, want one that lists connect as without effect", warnings)
		}
		m := w.machine(2)
		client, warnings := start(m, "consul-client.json")
		if len(warnings) != 0 {
			w.Errorf("warnings of the client = %q, want none", warnings)
		}
		c := m.client(client)
		w.awaitHealth(time.Minute, c, "web", "app-1=critical")
		w.awaitHealth(time.Minute, c, "postgres", "app-1=critical")
		nodes, _, err := c.Catalog().Nodes(nil)
		if err != nil || len(nodes) != 2 || nodes[0].Meta["rack"] != "r7" {
			w.Errorf("Nodes() = %+v, %v; want two, the first in rack r7", nodes, err)
		}
		w.close(client)
		w.close(server)
	})
}
