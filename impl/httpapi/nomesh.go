package httpapi

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/request"
)

// noMeshAPI has the endpoints for config entries, intentions and peerings. Tribune has none of them, but tools
// that walk a whole cluster expect to list them. So reads see an empty table, and writes get status 501.
type noMeshAPI struct {
	Backend    request.Backend
	queryTimes api.QueryTimes
}

const textNoMesh = "Tribune has no service mesh or cluster peering"

// endpoints returns these handlers' entries in the routing table.
func (s noMeshAPI) endpoints() []endpoint {
	return []endpoint{
		{"/v1/config", []string{"PUT"}, byHandler, refuseMesh},
		{"/v1/config/", []string{"GET", "DELETE"}, byHandler, onlyReads(s.configEntries)},
		{"/v1/connect/intentions", []string{"GET", "POST"}, byHandler, onlyReads(s.emptyList)},
		{"/v1/connect/intentions/", []string{"GET", "PUT", "DELETE"}, byHandler, onlyReads(s.intention)},
		{"/v1/peerings", []string{"GET"}, byHandler, s.peerings},
		{"/v1/peering/", []string{"GET", "POST", "DELETE"}, byHandler, onlyReads(s.peering)},
	}
}

func refuseMesh(w http.ResponseWriter, _ *http.Request) (any, error) {
	http.Error(w, textNoMesh, http.StatusNotImplemented)
	return nil, nil
}

func onlyReads(read handler) handler {
	return func(w http.ResponseWriter, r *http.Request) (any, error) {
		if r.Method != http.MethodGet {
			return refuseMesh(w, r)
		}
		return read(w, r)
	}
}

// configEntryKinds lists the kinds of Consul's config entries.
func configEntryKinds() []string {
	return strings.Fields(`api-gateway bound-api-gateway control-plane-request-limit exported-services
		file-system-certificate http-route ingress-gateway inline-certificate jwt-provider mesh proxy-defaults rate-limit
		sameness-group service-defaults service-intentions service-resolver service-router service-splitter tcp-route
		terminating-gateway`)
}

func (s noMeshAPI) configEntries(w http.ResponseWriter, r *http.Request) (any, error) {
	kind, name, single := strings.Cut(strings.TrimPrefix(r.URL.Path, "/v1/config/"), "/")
	switch {
	case kind != "" && !slices.Contains(configEntryKinds(), kind):
		return nil, fmt.Errorf("invalid config entry kind: %s", kind)
	case single:
		return s.notFound(w, r, fmt.Sprintf("Config entry not found for %q / %q", kind, name))
	}
	return s.emptyList(w, r)
}

func (s noMeshAPI) intention(w http.ResponseWriter, r *http.Request) (any, error) {
	switch strings.TrimPrefix(r.URL.Path, "/v1/connect/intentions/") {
	case "match", "check":
		// Applications ask these to admit a connection. "No intention" could admit one that Consul denied.
		return refuseMesh(w, r)
	}
	return s.notFound(w, r, "Intention not found")
}

func (s noMeshAPI) peerings(w http.ResponseWriter, r *http.Request) (any, error) {
	if err := permissionsOf(r).Check(acl.Peering, acl.Read, ""); err != nil {
		return nil, err
	}
	return s.emptyList(w, r)
}

func (s noMeshAPI) peering(w http.ResponseWriter, r *http.Request) (any, error) {
	if err := permissionsOf(r).Check(acl.Peering, acl.Read, ""); err != nil {
		return nil, err
	}
	return s.notFound(w, r, fmt.Sprintf("Peering not found for %q", strings.TrimPrefix(r.URL.Path, "/v1/peering/")))
}

func (s noMeshAPI) emptyList(w http.ResponseWriter, r *http.Request) (any, error) {
	return []struct{}{}, s.readNothing(w, r)
}

// notFound responds to the read of a single object. Clients match on Consul's text.
func (s noMeshAPI) notFound(w http.ResponseWriter, r *http.Request, text string) (any, error) {
	if err := s.readNothing(w, r); err != nil {
		return nil, err
	}
	return nil, fault.New(fault.NotFound, "%s: %s", text, textNoMesh)
}

// readNothing is the read of a table that never changes: it sets the headers, and makes a blocking query wait for its
// full time, so that watchers do not spin.
func (s noMeshAPI) readNothing(w http.ResponseWriter, r *http.Request) error {
	o, err := options(r)
	if err != nil {
		return err
	}
	// This also fails for an unknown datacenter.
	leader, err := request.RaftLeader().Do(r.Context(), s.Backend, api.QueryOptions{Datacenter: o.Datacenter})
	if err != nil {
		return err
	}
	if o.MinQueryIndex > 0 {
		wait := s.queryTimes.Wait(o.MaxQueryTime)
		select {
		case <-r.Context().Done():
		case <-time.After(wait + rand.N(wait/16+1)):
		}
	}
	writeMeta(w, api.QueryMeta{Index: 1, KnownLeader: leader != ""})
	return nil
}
