package httpapi

import (
	"io"
	"net/http"
	"strings"

	"tribune/impl/base/metrics"
)

// metricsAPI has the endpoint for the agent's metrics.
type metricsAPI struct{ Metrics *metrics.Registry }

// endpoints returns these handlers' entries in the routing table.
func (s metricsAPI) endpoints() []endpoint {
	return []endpoint{{"/v1/agent/metrics", []string{"GET"}, agentRead, s.metrics}}
}

// metrics responds in Prometheus' text format if the request has ?format=prometheus or its Accept header lists
// application/openmetrics-text, and otherwise in Consul's JSON.
func (s metricsAPI) metrics(w http.ResponseWriter, r *http.Request) (any, error) {
	if r.URL.Query().Get("format") != "prometheus" && !strings.Contains(r.Header.Get("Accept"),
		"application/openmetrics-text") {
		return s.Metrics.Summary()
	}
	var text strings.Builder
	if err := s.Metrics.WriteText(&text); err != nil {
		return nil, err
	}
	w.Header().Set("Content-Type", metrics.TextType)
	_, _ = io.WriteString(w, text.String()) // an error means that the client has gone
	return nil, nil
}

// pathLabel returns an endpoint's path in the form of Consul's metrics: "v1_kv_" stands for all paths
// below /v1/kv/.
func pathLabel(path string) string {
	return strings.ReplaceAll(strings.TrimPrefix(path, "/"), "/", "_")
}
