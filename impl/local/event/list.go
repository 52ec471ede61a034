package event

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"regexp"
	"slices"
	"sync"

	"github.com/hashicorp/go-uuid"

	"tribune/impl/acl"
	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/base/limit"
	"tribune/impl/fsm/authz"
)

// maxEvents is the maximum number of events in a list, as in Consul.
const maxEvents = 256

// list holds the most recent events, in the order of arrival.
type list struct {
	mu      sync.Mutex
	events  []api.UserEvent
	changed chan struct{} // closed and replaced when an event is added
}

// add appends an event, unless its ID is already listed, and reports whether it did.
func (l *list) add(ev api.UserEvent) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if slices.ContainsFunc(l.events, func(old api.UserEvent) bool { return old.ID == ev.ID }) {
		return false
	}
	if len(l.events) == maxEvents {
		l.events = slices.Delete(l.events, 0, 1)
	}
	l.events = append(l.events, ev)
	close(l.changed)
	l.changed = make(chan struct{})
	return true
}

// snapshot returns the events for which keep is true, and a channel that closes at the next event.
func (l *list) snapshot(keep func(api.UserEvent) bool) ([]api.UserEvent, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	found := []api.UserEvent{}
	for _, ev := range l.events {
		if keep(ev) {
			found = append(found, ev)
		}
	}
	return found, l.changed
}

// Recent returns the events that the agent keeps, oldest first, and a channel that is closed at the next one.
func (e *Events) Recent() ([]api.UserEvent, <-chan struct{}) {
	return e.list.snapshot(func(api.UserEvent) bool { return true })
}

// Index returns the index of a list whose last event has the given ID. As in Consul's client, it is the XOR
// of the UUID's halves. An invalid UUID yields 1, which is also the index of an empty list.
func Index(id string) uint64 {
	b, err := uuid.ParseUUID(id)
	if err != nil {
		return 1
	}
	return binary.BigEndian.Uint64(b[:8]) ^ binary.BigEndian.Uint64(b[8:])
}

// EventList lists events, oldest first. If the request has an index, EventList waits while the list
// has that index, until the wait time or the context ends. The error is fault.Internal for an invalid
// regular expression.
func (e *Events) EventList(ctx context.Context, r api.EventListRequest) (api.List[api.UserEvent], error) {
	return e.ListVisible(ctx, acl.Unrestricted(), r)
}

func visible(permissions *acl.Authorizer, ev *api.UserEvent) bool {
	return permissions.Allows(acl.Event, acl.Read, ev.Name)
}

// ListVisible is EventList for the events that a token may see. The others do not affect the index.
func (e *Events) ListVisible(ctx context.Context, permissions *acl.Authorizer,
	r api.EventListRequest) (resp api.List[api.UserEvent], err error) {
	keep, err := e.selector(r)
	if err != nil {
		return resp, err
	}
	if r.MinQueryIndex > 0 {
		wait := e.config.Query.Wait(r.MaxQueryTime)
		waitCtx, cancel := context.WithTimeout(ctx, wait+rand.N(wait/16+1))
		defer cancel()
		ctx = waitCtx
	}
	for {
		found, changed := e.list.snapshot(keep)
		found = authz.Filter(permissions, &resp.QueryMeta, found, visible)
		resp.Items, resp.Index = found, 1
		if len(found) > 0 {
			resp.Index = Index(found[len(found)-1].ID)
		}
		if r.MinQueryIndex != resp.Index {
			return resp, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return resp, nil
		}
	}
}

// selector returns a function that selects the requested events.
func (e *Events) selector(r api.EventListRequest) (func(api.UserEvent) bool, error) {
	var patterns limit.Patterns
	var expressions []*regexp.Regexp
	for _, text := range []string{r.Node, r.Service, r.Tag} {
		compiled, err := patterns.Compile(text)
		if err != nil {
			return nil, fault.Wrap(fault.Internal, err)
		}
		expressions = append(expressions, compiled)
	}
	return func(ev api.UserEvent) bool {
		return (r.Name == "" || r.Name == ev.Name) && (r.Since == 0 || ev.LTime > r.Since) &&
			expressions[0].MatchString(ev.NodeFilter) && expressions[1].MatchString(ev.ServiceFilter) &&
			expressions[2].MatchString(ev.TagFilter)
	}, nil
}
