package server_test

import (
	"strings"
	"testing"

	"tribune/impl/api"
)

// TestZeroBytesNeedAllServers checks that a name with a zero byte is refused while the release of a server is unknown.
func TestZeroBytesNeedAllServers(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		register := func(id string) error {
			_, err := w.server(w.leader()).Register(w.Context(), api.RegisterRequest{
				Node: "ext", Address: "10.0.0.9", Service: &api.NodeService{ID: id, Service: "db"},
			})
			return err
		}
		if err := register("db\x00x"); err != nil {
			w.Errorf("Register(db\\x00x) = %v, want nil", err)
		}
		if err := w.server(w.leader()).Raft().AddVoter(id(4), "10.0.0.4:8300"); err != nil {
			w.Fatal(err)
		}
		if err := register("db\x00y"); err == nil || !strings.Contains(err.Error(), "zero byte") {
			w.Errorf("Register(db\\x00y) with an unknown server = %v, want an error about the zero byte", err)
		}
		if err := register("db"); err != nil {
			w.Errorf("Register(db) with an unknown server = %v, want nil", err)
		}
	})
}
