package ui

import (
	"cmp"
	"context"
	"slices"

	"tribune/impl/api"
)

func eventsPage(ctx context.Context, v *visit) (view, error) {
	var events []api.UserEvent
	if v.Local() { // events are not replicated; an agent can list only the events that it received
		if err := v.getFromAgent(ctx, "/v1/event/list", &events); err != nil {
			return view{}, err
		}
	}
	// The API lists events as they arrived, and gossip may deliver an older one late.
	slices.SortStableFunc(events, func(a, b api.UserEvent) int { return cmp.Compare(a.LTime, b.LTime) })
	slices.Reverse(events)
	l := searchList(v, events, rowsPerPage, func(e api.UserEvent) []string {
		return []string{e.Name, e.ID, string(e.Payload)}
	})
	return view{template: "events", Title: "Events", SearchScope: "events", Data: l}, nil
}
