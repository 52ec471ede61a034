package base

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
)

// statusTransport responds with a status.
type statusTransport int

func (s statusTransport) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: int(s), Status: http.StatusText(int(s)), Body: http.NoBody}, nil
}

func TestRequestsAreCountedByGroup(t *testing.T) {
	s := Env{Plan: &spec.Plan{}}
	s.initRequestCounters([]Group{{Key: "listers", Nodes: "l"}})
	for _, c := range []struct {
		node   string
		status statusTransport
	}{{"l1", 200}, {"l12", 404}, {"l2", 403}, {"listener", 200}, {"c1", 500}} {
		response, err := s.WithRequestCounter(c.node, c.status).RoundTrip(httptest.NewRequest("GET", "/", nil))
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
	}
	if want := (verdict.Requests{Group: "listers", Tried: 3, Succeeded: 2, LastError: "Forbidden"}); s.requests[0] != want {
		t.Errorf("requests = %+v, want %+v", s.requests[0], want)
	}
}
