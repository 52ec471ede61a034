package agent_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"
)

func TestMeshListsAreEmptyAndBlock(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		c := m.client(a)
		for name, list := range map[string]func(*capi.QueryOptions) (int, *capi.QueryMeta, error){
			"config entries": func(q *capi.QueryOptions) (int, *capi.QueryMeta, error) {
				items, meta, err := c.ConfigEntries().List(capi.ServiceDefaults, q)
				return len(items), meta, err
			},
			"intentions": func(q *capi.QueryOptions) (int, *capi.QueryMeta, error) {
				items, meta, err := c.Connect().Intentions(q)
				return len(items), meta, err
			},
			"peerings": func(q *capi.QueryOptions) (int, *capi.QueryMeta, error) {
				items, meta, err := c.Peerings().List(w.Context(), q)
				return len(items), meta, err
			},
		} {
			// 500 is the index of a watcher that has come from Consul.
			for index, wait := range map[uint64]time.Duration{0: 0, 1: time.Minute, 500: time.Minute} {
				started := time.Now()
				n, meta, err := list(&capi.QueryOptions{WaitIndex: index, WaitTime: time.Minute})
				took := time.Since(started)
				if err != nil || n != 0 || meta.LastIndex != 1 || !meta.KnownLeader || took < wait || took > wait+5*time.Second {
					w.Errorf("list of %s with index %d = %d items, %+v, %v after %v; want none at index 1 after %v",
						name, index, n, meta, err, took, wait)
				}
			}
		}
	})
}

func TestPermissionsOfMeshLists(t *testing.T) {
	withACLs(t, func(w *aclWorld) {
		s, c := w.server(1), w.client(2)
		for _, a := range []aclAgent{s, c} {
			a.expect(anonymous, "GET /v1/config/service-defaults", http.StatusOK, "[]")
			a.expect(anonymous, "GET /v1/connect/intentions", http.StatusOK, "[]")
			a.expectDenied(anonymous, "GET /v1/peerings", "'peering:read'")
		}
		token := s.grant("peering", `peering = "read"`)
		s.expect(token.SecretID, "GET /v1/peerings", http.StatusOK, "[]")
		time.AfterFunc(time.Minute, func() { s.admin("DELETE /v1/acl/token/%s", token.AccessorID) })
		started := time.Now()
		s.expect(token.SecretID, "GET /v1/peerings?index=1&wait=10m", http.StatusForbidden, "ACL not found")
		if took := time.Since(started); took > 2*time.Minute {
			w.Errorf("a blocking query ended %v after the deletion of its token, want at once", took-time.Minute)
		}
	})
}

// badMeshRequests returns the requests about the service mesh that fail.
func badMeshRequests() []badRequest {
	list := []badRequest{
		{"GET /v1/config/service-default", "", 500, "invalid config entry kind: service-default"},
		{"GET /v1/config/service-defaults/web", "", 404, `Config entry not found for "service-defaults" / "web"`},
		{"GET /v1/connect/intentions/exact?source=a&destination=b", "", 404, "Intention not found"},
		{"GET /v1/peering/west", "", 404, `Peering not found for "west"`},
	}
	for _, path := range []string{"config/mesh", "connect/intentions", "peerings"} {
		list = append(list, badRequest{fmt.Sprintf("GET /v1/%s?index=x", path), "", 400, "Invalid index"},
			badRequest{fmt.Sprintf("GET /v1/%s?dc=moon", path), "", 500, "No path to datacenter"})
	}
	for _, request := range []string{
		"PUT /v1/config", "DELETE /v1/config/service-defaults/web",
		"POST /v1/connect/intentions", "PUT /v1/connect/intentions/exact", "DELETE /v1/connect/intentions/exact",
		"GET /v1/connect/intentions/match?by=source&name=a", "GET /v1/connect/intentions/check?source=a&destination=b",
		"POST /v1/peering/token", "POST /v1/peering/establish", "DELETE /v1/peering/west",
	} {
		list = append(list, badRequest{request, "{}", 501, "no service mesh"})
	}
	return list
}
