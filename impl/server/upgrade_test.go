package server_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/backup/archive"
	"tribune/impl/backup/snapshot"
	"tribune/impl/fsm"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/session"
	"tribune/impl/gossip"
	"tribune/impl/request"
	"tribune/impl/server"
	"tribune/impl/store/feature"
)

// startOldServer starts the gossip of a server of release 0.1.0, which joins server 1 as s9.
func (w *world) startOldServer() *gossip.Pool {
	w.Helper()
	c := w.config(9)
	tags := gossip.Tags(c.Datacenter, c.NodeID, "0.1.0", c.LAN.Advertise, "8300")
	tags["ft_restore"], tags["ft_acl"] = "1", "1"
	old, err := gossip.Start(w.Context(), gossip.Config{
		Name: c.NodeName, Bind: c.LAN.Bind, Advertise: c.LAN.Advertise, Tags: tags, Logger: c.Logger,
	})
	if err == nil {
		_, err = old.Join(w.Context(), []string{addr(1).String()})
	}
	if err != nil {
		w.Fatal(err)
	}
	return old
}

// startBesideFailedOldServer starts servers 1 and 2. Before they elect a leader, an old server joins them, and fails.
func (w *world) startBesideFailedOldServer() {
	w.Helper()
	w.start(1)
	old := w.startOldServer()
	w.start(2)
	w.join(2, 1)
	w.machine(9).Enter()
	if err := old.Close(); err != nil {
		w.Fatal(err)
	}
	w.leader()
}

// TestWriteRulesWaitForAllServers writes, and restores a snapshot with the fields of release 0.2.0, before and after
// the last old server is removed.
func TestWriteRulesWaitForAllServers(t *testing.T) {
	backup := snapshot.Snapshot{Meta: archive.Meta{Version: 1, Index: 1}, State: &fsm.State{
		Catalog: catalog.Dump{
			Nodes: []api.Node{{ID: id(7), Node: "ext", Address: "192.0.2.1"}},
			Checks: []api.HealthCheck{{Node: "ext", CheckID: "c", Status: api.HealthPassing,
				Definition: api.HealthCheckDefinition{SessionName: "one"}}},
		},
		Sessions: session.Dump{Sessions: []api.Session{{ID: id(8), Node: "ext", Checks: []string{"c"}}}},
	}}
	inWorld(t, 2, func(w *world) {
		w.startBesideFailedOldServer()
		restoreAndWrite := func() string {
			var file bytes.Buffer
			if err := backup.Write(&file); err != nil {
				w.Fatal(err)
			}
			s := w.server(w.leader())
			stream, err := request.SnapshotRestore().Do(w.Context(), s, request.Restore{})
			if err == nil {
				err = stream.Run(w.Context(), &file, io.Discard)
			}
			if err == nil {
				_, err = s.Register(w.Context(), api.RegisterRequest{Node: "ext", Address: "192.0.2.1"})
			}
			if err != nil {
				w.Fatal(err)
			}
			state, err := fsm.Export(s.ReadState())
			if err != nil {
				w.Fatal(err)
			}
			restored := state.Sessions.Sessions[0]
			return fmt.Sprintf("ID %q, SessionName %q, Checks %v, NodeChecks %v", state.Catalog.Nodes[0].ID,
				state.Catalog.Checks[0].Definition.SessionName, restored.Checks, restored.NodeChecks)
		}
		time.Sleep(10 * time.Second)
		if got, want := restoreAndWrite(), `ID "`+id(7)+`", SessionName "", Checks [], NodeChecks [c]`; got != want {
			w.Errorf("beside a failed old server: %s; want %s", got, want)
		}

		if err := w.server(w.leader()).ForceLeave("s9", false); err != nil {
			w.Fatal(err)
		}
		w.waitFor(10*time.Second, "the write rules on both servers", func() bool {
			return !slices.ContainsFunc([]int{1, 2}, func(i int) bool { return !feature.WriteRules.Enabled(w.server(i).ReadState()) })
		})
		if got, want := restoreAndWrite(), `ID "", SessionName "one", Checks [c], NodeChecks []`; got != want {
			w.Errorf("after the old server was removed: %s; want %s", got, want)
		}
	})
}

func TestSnapshotWithAuthMethodsWaitsForAllServers(t *testing.T) {
	backup := snapshot.Snapshot{Meta: archive.Meta{Version: 1, Index: 1}, State: &fsm.State{}}
	backup.State.ACL.AuthMethods = []api.ACLAuthMethod{{Name: "m", Type: api.ACLAuthMethodJWT, Config: []byte("{}")}}
	backup.State.ACL.Roles = []api.ACLRole{{ID: id(7), Name: "r"}}
	inWorld(t, 2, func(w *world) {
		w.startBesideFailedOldServer()
		time.Sleep(10 * time.Second)
		s := w.server(w.leader())
		restore := func() error {
			var file bytes.Buffer
			stream, err := request.SnapshotRestore().Do(w.Context(), s, request.Restore{})
			if err := cmp.Or(err, backup.Write(&file)); err != nil {
				w.Fatal(err)
			}
			return stream.Run(w.Context(), &file, io.Discard)
		}
		if err := restore(); err == nil || !strings.Contains(err.Error(), "upgrade s9") {
			w.Errorf("restore beside a failed old server = %v, want an error that names it", err)
		}
		if err := s.ForceLeave("s9", false); err != nil {
			w.Fatal(err)
		}
		w.waitFor(10*time.Second, "a successful restore", func() bool { return restore() == nil })
		if state, err := fsm.Export(s.ReadState()); err != nil || len(state.ACL.AuthMethods) != 1 || state.Feature < feature.Login {
			w.Errorf("Export() after the restore = %+v, %v; want the method, and its feature enabled", state, err)
		}
	})
}

func TestUpgradeWaitsForOldServerThatLeft(t *testing.T) {
	for _, c := range []struct {
		name    string
		expect  int           // bootstrap_expect of server 2; the raft group has servers 1 and 2
		waiting time.Duration // for which the upgrade must not complete
		then    func(w *world)
		within  time.Duration // in which it must complete afterwards
	}{
		{"replaced before it left", 2, 15 * time.Second, func(*world) {}, 20 * time.Second},
		{"replaced later", 3, 5 * time.Minute, func(w *world) {
			w.start(3)
			w.join(3, 1)
		}, 10 * time.Second},
		{"upgraded", 3, time.Minute, func(w *world) {
			w.start(9)
			w.join(9, 1)
		}, 10 * time.Second},
		{"removed by an operator", 3, time.Minute, func(w *world) {
			if err := w.server(2).ForceLeave("s9", false); err != nil {
				w.Fatal(err)
			}
		}, 10 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, 2, func(w *world) {
				w.startBesideFailedOldServer()
				old := w.startOldServer()
				w.close(2)
				w.start(2, func(config *server.Config) { config.BootstrapExpect = c.expect })
				time.Sleep(30 * time.Second)
				w.machine(9).Enter()
				if err := errors.Join(old.Leave(), old.Close()); err != nil {
					w.Fatal(err)
				}
				complete := func() bool { return feature.Newest.Enabled(w.server(1).ReadState()) }
				time.Sleep(c.waiting)
				if complete() {
					w.Fatalf("the upgrade is complete %v after the old server left, want it to wait", c.waiting)
				}
				c.then(w)
				w.waitFor(c.within, "the end of the upgrade", complete)
			})
		})
	}
}
