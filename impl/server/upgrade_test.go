package server_test

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/catalog"
	"tribune/impl/fsm"
	"tribune/impl/gossip"
	"tribune/impl/internal/backup/archive"
	"tribune/impl/internal/backup/snapshot"
	"tribune/impl/internal/feature"
	"tribune/impl/internal/request"
	"tribune/impl/session"
)

// startBesideFailedOldServer starts servers 1 and 2. Before they elect a leader, a server with the gossip tags of
// release 0.1.0 joins them as s9, and fails.
func (w *world) startBesideFailedOldServer() {
	w.Helper()
	w.start(1)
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
