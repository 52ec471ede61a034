package httpapi

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// Events is the backend that fires and lists user events.
type Events interface {
	EventFire(context.Context, api.EventFireRequest) (api.UserEvent, error)
	EventList(context.Context, api.EventListRequest) (api.List[api.UserEvent], error)
}

// eventAPI has the endpoints for events.
type eventAPI struct {
	Events Events
	acls   *ACL
}

// endpoints returns these handlers' entries in the routing table.
func (s eventAPI) endpoints() []endpoint {
	return []endpoint{
		{"/v1/event/fire/", []string{"PUT"}, byServers, s.eventFire},
		{"/v1/event/list", []string{"GET"}, byHandler, s.eventList},
	}
}

// maxEventPayload limits the payload, in bytes. Package gossip applies the same limit to the whole encoded
// event, so the largest payload that can be sent is smaller.
const maxEventPayload = 512

func (s eventAPI) eventFire(_ http.ResponseWriter, r *http.Request) (any, error) {
	name := strings.TrimPrefix(r.URL.Path, "/v1/event/fire/")
	if name == "" {
		return nil, fault.New(fault.Invalid, "Missing name")
	}
	payload, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, maxEventPayload))
	var tooLarge *http.MaxBytesError
	if errors.As(err, &tooLarge) {
		return nil, fault.New(fault.Internal, "Request body too large, max size: %d bytes",
			maxEventPayload) // status 500, as in Consul 1.21
	}
	if err != nil {
		return nil, err
	}
	if len(payload) == 0 {
		payload = nil // null in JSON
	}
	q := r.URL.Query()
	return s.Events.EventFire(r.Context(), api.EventFireRequest{
		Event: api.UserEvent{Name: name, Payload: payload, NodeFilter: q.Get("node"),
			ServiceFilter: q.Get("service"), TagFilter: q.Get("tag")},
		WriteOptions: api.WriteOptions{Datacenter: datacenter(q), Token: token(r, q)},
	})
}

// eventList also accepts ?since-ltime, a Tribune extension that selects the events after a Lamport time.
func (s eventAPI) eventList(w http.ResponseWriter, r *http.Request) (any, error) {
	o, err := options(r)
	if err != nil {
		return nil, err
	}
	q := r.URL.Query()
	request := api.EventListRequest{Name: q.Get("name"), Node: q.Get("node"), Service: q.Get("service"),
		Tag: q.Get("tag"), QueryOptions: o}
	if text := q.Get("since-ltime"); text != "" {
		if request.Since, err = strconv.ParseUint(text, 10, 64); err != nil {
			return nil, fault.New(fault.Invalid, "Invalid since-ltime")
		}
	}
	var resp api.List[api.UserEvent]
	if s.acls != nil {
		resp, err = s.acls.ListEvents(r.Context(), permissionsOf(r), request)
	} else {
		resp, err = s.Events.EventList(r.Context(), request)
	}
	if err != nil {
		return nil, err
	}
	writeFiltered(w, resp.QueryMeta)
	writeIndex(w, resp.Index) // the other headers of writeMeta do not apply to events
	return resp.Items, nil
}
