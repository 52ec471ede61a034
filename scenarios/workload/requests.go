package workload

import (
	"net/http"
	"slices"
	"strings"

	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
)

// withRequestCounter returns a transport that adds a node's requests to the counters of its client group, if any.
// Most groups record no history, so nothing else would show that their requests never succeed.
func (s *shared) withRequestCounter(node string, transport http.RoundTripper) http.RoundTripper {
	i := slices.IndexFunc(s.groups, func(g Group) bool { return g.Nodes == strings.TrimRight(node, "0123456789") })
	if i < 0 {
		return transport
	}
	return countingTransport{transport, &s.requests[i]}
}

// initRequestCounters prepares a counter for each group.
func (s *shared) initRequestCounters(groups []Group) {
	s.groups = groups
	for _, g := range groups {
		s.requests = append(s.requests, verdict.Requests{Group: spec.FileKey(g.Key)})
	}
}

// countingTransport is a transport that counts requests.
type countingTransport struct {
	http.RoundTripper
	count *verdict.Requests
}

// RoundTrip implements http.RoundTripper. Status 404 counts as a success.
func (c countingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	c.count.Tried++
	response, err := c.RoundTripper.RoundTrip(request)
	switch {
	case err != nil:
		c.count.LastError = err.Error()
	case response.StatusCode >= http.StatusBadRequest && response.StatusCode != http.StatusNotFound:
		c.count.LastError = response.Status
	default:
		c.count.Succeeded++
	}
	return response, err
}
