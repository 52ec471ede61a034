// Package toxiproxy tests Shopify's Toxiproxy, unmodified, in front of the store of examples/bolt.
package toxiproxy

import (
	"testing"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

func systems() harness.Systems {
	return harness.Systems{"toxiproxy": client.System([]string{"proxy", "store"}, func(node string) sim.Main {
		if node == "store" {
			return sim.Main{Package: "tribune/examples/bolt", Dir: "/data"}
		}
		return sim.Main{
			Package: "github.com/Shopify/toxiproxy/v2/cmd/server", Args: []string{"-config", "/etc/proxies.json"},
			Files: map[string]string{
				"/etc/proxies.json": `[{"name": "store", "listen": ":8080", "upstream": "store:8080", "enabled": true}]`,
			},
		}
	})}
}

func TestValuesPassThroughTheProxy(t *testing.T) { client.Holds(t, systems(), "toxiproxy", 5) }
