package agent_test

import (
	"net/http"
	"testing"
	"time"

	"tribune/impl/config"
)

const (
	wanReconnect = 10 * time.Minute
	oneDC        = `["dc1"]`
	bothDCs      = `["dc1","dc2"]`
)

// withForgetfulFederation runs f with the servers of dc1 and dc2, which forget each other after wanReconnect. Only the first
// has retry_join_wan.
func withForgetfulFederation(t *testing.T, maxRetries int, f func(server1, server2 wanAgent)) {
	inWorld(t, func(w world) {
		forgetful := func(c *config.Config) { c.WAN.Reconnect = wanReconnect }
		server2 := w.startWANAgent(2, forgetful)
		defer server2.stop()
		server1 := w.startWANAgent(1, forgetful, func(c *config.Config) {
			c.WAN.Join.Retry = []string{"10.0.0.2"}
			c.WAN.Join.Max = maxRetries
		})
		defer server1.stop()
		time.Sleep(time.Minute)
		server1.wantDatacenters(bothDCs)
		f(server1, server2)
	})
}

func (a wanAgent) wantDatacenters(want string) {
	a.Helper()
	a.expect("GET", "/v1/catalog/datacenters", "", http.StatusOK, want)
}

func TestDatacentersMeetAgainAfterLongOutage(t *testing.T) {
	for _, c := range []struct {
		maxRetries int
		want       string
	}{{0, bothDCs}, {12, bothDCs}, {1, oneDC}} {
		withForgetfulFederation(t, c.maxRetries, func(server1, server2 wanAgent) {
			for range 2 { // each outage has all retries
				server2.labMachine.Cut()
				time.Sleep(wanReconnect + 5*time.Minute)
				server1.wantDatacenters(oneDC)
				server2.labMachine.Heal()
				time.Sleep(2 * time.Minute)
				server1.wantDatacenters(c.want)
			}
		})
	}
}

func TestRemovedDatacenterIsNotJoinedAgain(t *testing.T) {
	for _, query := range []string{"?wan=1", "?wan=1&prune=1"} {
		withForgetfulFederation(t, 0, func(server1, server2 wanAgent) {
			server2.labMachine.Cut()
			time.Sleep(3 * time.Minute)
			server1.expect("PUT", "/v1/agent/force-leave/m2.dc2"+query, "", http.StatusOK, "")
			time.Sleep(wanReconnect + 5*time.Minute) // until dc2 has forgotten dc1 too
			server2.labMachine.Heal()
			time.Sleep(2 * time.Minute)
			server1.wantDatacenters(oneDC)
		})
	}
}
