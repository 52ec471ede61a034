package agent_test

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"path"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/config"
)

// An agent that replaces Consul's does not report its checks as critical before they have run. That would end the
// sessions that a migration has just moved.
func TestTakeoverKeepsSessionsBoundToChecks(t *testing.T) {
	for _, c := range []struct {
		name                  string
		fromConsul, listening bool
		want                  string // in the list of sessions
	}{
		{"Consul's data directory", true, true, `"Name":"lock"`},
		{"the check fails", true, false, "[]"},
		{"another data directory", false, true, "[]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w world) {
				const id = "11111111-2222-4333-8444-555555555555"
				server := w.startWANAgent(1)
				defer server.stop()
				server.waitReady(server.agent)
				server.expect("PUT", "/v1/catalog/register", fmt.Sprintf(`{"Node": "m2", "ID": %q, "Address": "10.0.0.2",
					"Check": {"CheckID": "db", "Name": "db", "Status": "passing"}}`, id), http.StatusOK, "true")
				server.expect("PUT", "/v1/session/create", `{"Name": "lock", "Node": "m2", "NodeChecks": ["db"]}`,
					http.StatusOK, "ID")
				if c.listening {
					l, err := net.Listen("tcp", "10.0.0.1:5432")
					if err != nil {
						w.Fatal(err)
					}
					defer l.Close()
				}
				client := w.startWANAgent(2, func(conf *config.Config) {
					conf.Datacenter, conf.Server, conf.BootstrapExpect, conf.NodeID = "dc1", false, 0, id
					conf.Join.Retry = []string{"10.0.0.1"}
					conf.Checks = []api.CheckDefinition{
						{CheckID: "db", Name: "db", TCP: "10.0.0.1:5432", Interval: 10 * time.Minute},
					}
					if c.fromConsul {
						m := w.machine(2)
						m.labMachine.Enter()
						if err := os.MkdirAll(path.Join(conf.DataDir, "serf"), 0o700); err != nil {
							w.Fatal(err)
						}
						m.putFile(path.Join(conf.DataDir, "serf", "local.snapshot"), nil)
					}
				})
				defer client.stop()
				time.Sleep(11 * time.Minute)
				server.expect("GET", "/v1/session/list", "", http.StatusOK, c.want)
			})
		})
	}
}
