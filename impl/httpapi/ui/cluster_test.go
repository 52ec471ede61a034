package ui

import (
	"net/http"
	"strings"
	"testing"
)

func TestClusterShowsOnlyWhatIsKnown(t *testing.T) {
	a := newFakeAPI(t)
	a.respond("GET /v1/operator/autopilot/configuration", "{}")
	a.respond("GET /v1/operator/autopilot/health", `{"Servers": [
		{"Name": "dead", "SerfStatus": "failed", "LastContact": "0s"},
		{"Name": "follower", "SerfStatus": "alive", "LastContact": "12ms", "LastTerm": 2, "LastIndex": 7},
		{"Name": "gone", "SerfStatus": "left", "LastContact": "0s"}]}`)
	a.respond("GET /v1/agent/members", `[{"Name": "dead", "Status": 4}, {"Name": "gone", "Status": 3}]`)

	page := a.expect("cluster", nil, http.StatusOK, "nodes/dead", "12.00 ms", ">2<", ">7<", "gone", "Agents", "nodes/dead", "gone")
	for _, unwanted := range []string{"0.00 ms", ">0<", "nodes/gone"} {
		if strings.Contains(page, unwanted) {
			t.Errorf("GET cluster =\n%s\nwant no %q", page, unwanted)
		}
	}
}

func TestEventsAreNewestFirst(t *testing.T) {
	a := newFakeAPI(t)
	a.respond("GET /v1/event/list", `[{"Name": "second", "LTime": 2}, {"Name": "third", "LTime": 3}, {"Name": "late", "LTime": 1}]`)
	a.expect("events", nil, http.StatusOK, "third", "second", "late")
}
