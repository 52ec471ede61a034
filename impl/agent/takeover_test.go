package agent_test

import (
	"crypto/sha256"
	"fmt"
	"net"
	"net/http"
	"os"
	"path"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/system"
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

// A check that Consul has run until now must not count as one that an earlier release of Tribune has long ignored.
func TestSavedCheckOfConsulThatCannotRun(t *testing.T) {
	const record = `{"Check": {"CheckID": "sshd", "Name": "sshd"}, "ChkType": {"OSService": "sshd", "Interval": 1000000000}}`
	for _, c := range []struct {
		name       string
		files      []string // beside that of the check
		isCritical bool
	}{
		{"Consul's data directory", []string{"serf/local.snapshot"}, true},
		{"a copy of its registrations", nil, true},
		{"an earlier release has run since", []string{"serf/local.snapshot", "serf/lan-peers.json"}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w world) {
				a := w.startWANAgent(1, func(conf *config.Config) {
					m := w.machine(1)
					m.labMachine.Enter()
					save := func(name, text string) {
						if err := system.SaveFile(path.Join(conf.DataDir, name), []byte(text)); err != nil {
							w.Fatal(err)
						}
					}
					save(fmt.Sprintf("checks/%x", sha256.Sum256([]byte("sshd"))), record)
					for _, name := range c.files {
						save(name, "[]")
					}
				})
				defer a.stop()
				a.waitReady(a.agent)
				if got := a.agent.Local().Checks(); (len(got) == 1 && got[0].Status == api.HealthCritical) != c.isCritical {
					w.Errorf("Checks() = %+v, want a critical check: %t", got, c.isCritical)
				}
			})
		})
	}
}
