package httpapi_test

import (
	"context"
	"log/slog"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/httpapi"
	"tribune/impl/request"
)

// sessionRecorder records the last created session.
type sessionRecorder struct {
	created api.Session
}

func (s *sessionRecorder) Do(_ context.Context, c *request.Call) error {
	s.created = c.Request.(*api.SessionApplyRequest).Session
	return nil
}

// createSession creates a session and returns it, or the error message.
func createSession(t *testing.T, body string) (api.Session, string) {
	t.Helper()
	var s sessionRecorder
	w := httptest.NewRecorder()
	h := httpapi.New(httpapi.Config{Backend: &s, Agent: &fake{}, Logger: slog.New(slog.DiscardHandler)})
	h.ServeHTTP(w, httptest.NewRequest("PUT", "/v1/session/create", strings.NewReader(body)))
	if w.Code != 200 {
		return api.Session{}, w.Body.String()
	}
	return s.created, ""
}

func TestChecksOfSession(t *testing.T) {
	for body, want := range map[string]string{
		`{}`:                                     "serfHealth",
		`{"Checks": ["a"]}`:                      "serfHealth a",
		`{"Checks": ["serfHealth", "a"]}`:        "serfHealth a",
		`{"Checks": ["a"], "NodeChecks": ["b"]}`: "b a",
		`{"Checks": ["a", "b"], "NodeChecks": ["b"]}`:  "b a",
		`{"Checks": ["a"], "NodeChecks": []}`:          "a",
		`{"Checks": ["serfHealth"], "NodeChecks": []}`: "",
		`{"Checks": ["serfHealth"]}`:                   "serfHealth",
		`{"NodeChecks": ["b"]}`:                        "b",
		`{"NodeChecks": []}`:                           "",
		`{"Checks": []}`:                               "",
		`{"Checks": null}`:                             "",
		`{"Checks": [], "NodeChecks": ["b"]}`:          "",
	} {
		s, errText := createSession(t, body)
		if !slices.Equal(s.NodeChecks, strings.Fields(want)) || errText != "" {
			t.Errorf("body %s: NodeChecks = %q, error %q; want %q", body, s.NodeChecks, errText, want)
		}
	}
}

func TestLockDelay(t *testing.T) {
	for text, want := range map[string]time.Duration{
		`null`: 15 * time.Second, `0`: 0, `"0s"`: 0, `7`: 7 * time.Second, `7.9`: 7 * time.Second,
		`999`: time.Minute, `1000`: 1000,
		`1e10`: 10 * time.Second, `2500000000.0`: 2500 * time.Millisecond, `-5`: 0, `1e300`: time.Minute,
		`"3s"`: 3 * time.Second, `"4ns"`: 4 * time.Second,
	} {
		if s, errText := createSession(t, `{"LockDelay": `+text+`}`); s.LockDelay != want || errText != "" {
			t.Errorf("LockDelay %s = %v, error %q; want %v", text, s.LockDelay, errText, want)
		}
	}
	for _, text := range []string{`""`, `"soon"`, `[]`, `true`} {
		if s, errText := createSession(t, `{"LockDelay": `+text+`}`); !strings.HasPrefix(errText,
			"Request decode failed: ") {
			t.Errorf("creating a session with LockDelay %s: got %v, error %q; want a decoding error",
				text, s.LockDelay, errText)
		}
	}
}
