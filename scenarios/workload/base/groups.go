package base

import (
	"net/http"
	"slices"
	"strings"

	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
)

// Group is a group of clients.
type Group struct {
	Key    string // its key in spec.Sizes, such as prefix_watchers; see spec.FileKey for its key in files
	Nodes  string // name prefix of its clients
	Least  int    // default minimum number of clients in a storm
	Most   int    // default maximum number of clients in a storm
	Agents bool   // its clients need client agents
	Does   string // what its clients do, for descriptions
}

// String returns the name of the group in a sentence, such as "prefix watchers".
func (g Group) String() string { return strings.ReplaceAll(spec.FileKey(g.Key), "_", " ") }

// WithRequestCounter returns a transport that adds a node's requests to the counters of its client group, if any.
// Most groups record no history, so nothing else would show that their requests never succeed.
// It also keeps s.Exchanges up to date.
func (s *Env) WithRequestCounter(node string, transport http.RoundTripper) http.RoundTripper {
	transport = s.withExchangeRecorder(transport)
	i := slices.IndexFunc(s.groups, func(g Group) bool { return g.Nodes == strings.TrimRight(node, "0123456789") })
	if i < 0 {
		return transport
	}
	return countingTransport{transport, &s.requests[i]}
}

// initRequestCounters prepares a counter for each group.
func (s *Env) initRequestCounters(groups []Group) {
	s.groups = groups
	for _, g := range groups {
		s.requests = append(s.requests, verdict.Requests{Group: spec.FileKey(g.Key)})
	}
}

// RequestCounts returns the counts of the groups that have sent requests.
func (s *Env) RequestCounts() []verdict.Requests {
	return slices.DeleteFunc(slices.Clone(s.requests), func(c verdict.Requests) bool { return c.Tried == 0 })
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
