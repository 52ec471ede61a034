package base

import (
	"math"
	"net/http"
	"time"
)

// An Exchange is an HTTP request of any client.
type Exchange struct {
	Call, Return time.Duration // Return is that of the response's header; math.MaxInt64 until then
	BodySize     int64         // of the request; -1 if unknown
}

// exchangeRecorder is a transport that adds its requests to Env.Exchanges.
type exchangeRecorder struct {
	http.RoundTripper
	env *Env
}

// withExchangeRecorder returns a transport that records its requests, if they can exhaust an agent's buffers. With the default
// sizes they cannot.
func (s *Env) withExchangeRecorder(transport http.RoundTripper) http.RoundTripper {
	if sizes := s.Plan.Scenario.Agent.Sizes; sizes.Requests == 0 && sizes.Responses == 0 {
		return transport
	}
	return exchangeRecorder{transport, s}
}

// RoundTrip implements http.RoundTripper.
func (r exchangeRecorder) RoundTrip(request *http.Request) (*http.Response, error) {
	e := &Exchange{Call: r.env.World.Now(), Return: math.MaxInt64, BodySize: request.ContentLength}
	r.env.Exchanges = append(r.env.Exchanges, e)
	defer func() { e.Return = r.env.World.Now() }()
	return r.RoundTripper.RoundTrip(request)
}
