package agent_test

import (
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"
	"github.com/hashicorp/serf/coordinate"
)

// TestCoordinatesWithOfficialClient waits until the agent has sent its coordinate, and then sets the
// coordinate of an external node.
func TestCoordinatesWithOfficialClient(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		c := m.client(a).Coordinate()
		time.Sleep(40 * time.Second) // up to 30s until the agent sends it, plus the server's batching delay
		nodes, meta, err := c.Nodes(nil)
		if err != nil || len(nodes) != 1 || nodes[0].Node != "m1" || len(nodes[0].Coord.Vec) != 8 || meta.LastIndex < 2 {
			w.Fatalf("Nodes() = %+v, %+v, %v; want m1 with 8 dimensions, at an index above 1", nodes, meta, err)
		}
		if self := m.self(a); self.Coord == nil || len(self.Coord.Vec) != 8 {
			w.Errorf("Self().Coord = %+v, want 8 dimensions", self.Coord)
		}
		if dcs, err := c.Datacenters(); err != nil || len(dcs) != 1 || dcs[0].Datacenter != "dc1" ||
			dcs[0].AreaID != "wan" || len(dcs[0].Coordinates) != 1 || dcs[0].Coordinates[0].Node != "m1" {
			w.Errorf("Datacenters() = %+v, %v; want m1 in dc1 of the area wan", dcs, err)
		}
		if _, err := m.client(a).Catalog().Register(&capi.CatalogRegistration{Node: "db1", Address: "192.0.2.7"},
			nil); err != nil {
			w.Fatal(err)
		}
		coord := coordinate.NewCoordinate(coordinate.DefaultConfig())
		coord.Vec[0], coord.Height = 0.25, 0.5
		if _, err := c.Update(&capi.CoordinateEntry{Node: "DB1", Coord: coord}, nil); err != nil {
			w.Fatal(err)
		}
		if _, err := c.Update(&capi.CoordinateEntry{Node: "unknown", Coord: coord}, nil); err != nil {
			w.Fatal(err)
		}
		updated, _, err := c.Node("db1", &capi.QueryOptions{WaitIndex: meta.LastIndex, WaitTime: time.Minute})
		if err != nil || len(updated) != 1 || updated[0].Node != "db1" || updated[0].Coord.Vec[0] != 0.25 ||
			updated[0].Coord.Height != 0.5 {
			w.Errorf("Node(db1) after Update() = %+v, %v; want Vec[0] 0.25 and height 0.5", updated, err)
		}
		if nodes, _, err := c.Nodes(nil); err != nil || len(nodes) != 2 || nodes[0].Node != "db1" {
			w.Errorf("Nodes() = %+v, %v; want two, db1 first", nodes, err)
		}
	})
}

func TestDisableCoordinates(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		m.writeEtcFile("/etc/a.hcl", "disable_coordinates = true")
		a := m.startFrom("/etc/a.hcl")
		defer w.close(a)
		m.waitReady(a)
		time.Sleep(40 * time.Second)
		for _, path := range []string{"/v1/coordinate/nodes", "/v1/coordinate/node/n1", "/v1/coordinate/datacenters"} {
			if status, response, err := m.request(a, "GET", path, ""); err != nil || status != 401 ||
				response != "Coordinate support disabled" {
				w.Errorf("GET %s = %d %q, %v; want 401 Coordinate support disabled", path, status, response, err)
			}
		}
		if self := m.self(a); self.Coord != nil {
			w.Errorf("Self().Coord = %+v, want nil", self.Coord)
		}
	})
}

func TestCoordinateResponses(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		for _, c := range []struct {
			method, path, body string
			status             int
			want               string
		}{
			{"GET", "/v1/coordinate/nodes", "", 200, "[]"},
			{"GET", "/v1/coordinate/nodes?segment=", "", 200, "[]"},
			{"GET", "/v1/coordinate/node/none", "", 404, ""},
			{"GET", "/v1/coordinate/node/", "", 400, "Missing node name"},
			{"GET", "/v1/coordinate/datacenters", "", 200, `[{"Datacenter":"dc1","AreaID":"wan","Coordinates":[` +
				`{"Node":"m1","Segment":"","Coord":{"Vec":[0,0,0,0,0,0,0,0],"Error":1.5,"Adjustment":0,"Height":0.00001}}]}]`},
			{"PUT", "/v1/coordinate/update", "{", 400, "Request decode failed: unexpected EOF"},
			{"PUT", "/v1/coordinate/update", `{"Node": "m1"}`, 500, "invalid coordinate"},
			{"PUT", "/v1/coordinate/update", `{"Node": "m1", "Coord": {"Vec": [1, 2]}}`, 500, "incompatible coordinate"},
			{"PUT", "/v1/coordinate/update", `{"Coord": {"Vec": [1, 2, 3, 4, 5, 6, 7, 8]}}`, 500, "Must provide node"},
			{"PUT", "/v1/coordinate/update?dc=far", `{"Node": "m1"}`, 500, "No path to datacenter"},
			{"PUT", "/v1/coordinate/update", `{"node": "m1", "coord": {"vec": [1, 2, 3, 4, 5, 6, 7, 8]}}`, 200, ""},
		} {
			if status, response, err := m.request(a, c.method, c.path, c.body); err != nil || status != c.status || response != c.want {
				w.Errorf("%s %s %s = %d %q, %v; want %d %q", c.method, c.path, c.body, status, response, err, c.status, c.want)
			}
		}
		time.Sleep(6 * time.Second)
		m.wantBody(a, "GET", "/v1/coordinate/node/M1", "",
			`[{"Node":"m1","Segment":"","Coord":{"Vec":[1,2,3,4,5,6,7,8],"Error":0,"Adjustment":0,"Height":0}}]`)
		if status, _, err := m.request(a, "GET", "/v1/coordinate/node/m1?segment=other", ""); err != nil || status != 404 {
			w.Errorf("GET /v1/coordinate/node/m1?segment=other = %d, %v; want 404", status, err)
		}
	})
}

// A client agent sends its coordinate, and can sort results by their distance from itself.
func TestClientAgentSendsCoordinate(t *testing.T) {
	inWorld(t, func(w world) {
		machines, servers := w.startServers(1)
		defer w.close(servers[0])
		m := w.machine(9)
		a := m.start(joinServers(1, false))
		defer w.close(a)
		machines[0].waitReady(servers[0])
		time.Sleep(40 * time.Second)
		nodes, _, err := m.client(a).Coordinate().Nodes(nil)
		if err != nil || len(nodes) != 2 || nodes[0].Node != "m1" || nodes[1].Node != "m9" {
			w.Errorf("Nodes() = %+v, %v; want m1 and m9", nodes, err)
		}
		if dcs, err := m.client(a).Coordinate().Datacenters(); err != nil || len(dcs) != 1 ||
			len(dcs[0].Coordinates) != 1 || dcs[0].Coordinates[0].Node != "m1" {
			w.Errorf("Datacenters() = %+v, %v; want only the server m1", dcs, err)
		}
		if near, _, err := m.client(a).Catalog().Nodes(&capi.QueryOptions{Near: "_agent"}); err != nil ||
			len(near) != 2 || near[0].Node != "m9" {
			w.Errorf("Nodes(near=_agent) = %+v, %v; want two, m9 first", near, err)
		}
		q := m.client(a).PreparedQuery()
		id, _, err := q.Create(&capi.PreparedQueryDefinition{Name: "q", Service: capi.ServiceQuery{Service: "consul",
			Near: "_agent"}}, nil)
		if err != nil {
			w.Fatal(err)
		}
		if r, _, err := q.Execute("q", nil); err != nil || nodesOf(r) != "m1" {
			w.Errorf("Execute(q) = %+v, %v; want m1", r, err)
		}
		m.wantBody(a, "DELETE", "/v1/query/"+id, "", "")
		if _, _, err := q.Execute("q", nil); err == nil {
			w.Error("Execute() of a deleted query succeeded, want an error")
		}
	})
}
