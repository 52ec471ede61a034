package agent_test

import (
	"net/http"
	"testing"
	"time"

	"tribune/impl/config"
)

// Nothing in the client agent's settings leads to the new server, and the operator runs join at that server.
func TestJoinAtNewServerMovesOrphanedClient(t *testing.T) {
	withOnlyServer(t, func(server, client *wanAgent) {
		server.stop()
		*server = server.startWANAgent(3, func(c *config.Config) { c.Datacenter = "dc1" })
		time.Sleep(time.Minute)
		server.expect("PUT", "/v1/agent/join/10.0.0.2", "", http.StatusOK, "")
		time.Sleep(5 * time.Second)
		client.expect("GET", "/v1/status/leader", "", http.StatusOK, "10.0.0.3:8300")
	})
}
