package ui

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestEditorOfAnotherEpochStartsOver(t *testing.T) {
	h := New(Config{API: newFakeAPI(t), Logger: slog.Default(), Path: "/ui/", Datacenter: "dc1", ACL: true})
	const policies = "/ui/dc1/acls/policies/"
	for path, want := range map[string]string{
		"p/edit?index=6":           "p/edit?epoch=new",
		"p/edit?epoch=old&index=5": "p/edit?epoch=new",
		"create?epoch=old":         "create?epoch=new",
	} {
		r := httptest.NewRequest("GET", policies+path, nil)
		r.AddCookie(&http.Cookie{Name: epochCookie, Value: "new"})
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if got := w.Header().Get("Location"); w.Code != http.StatusSeeOther || got != policies+want {
			t.Errorf("GET %s = %d to %q, want a redirect to %q", r.URL, w.Code, got, policies+want)
		}
	}
}

// The script leaves a form with a read error for the URL without a draft, so that URL must not lead back to it.
func TestTokenEditorBeginsNoDraftThatItCannotShow(t *testing.T) {
	a := fakeAPI{http.NewServeMux(), t}
	a.respond("GET /v1/status/leader", `"s1"`)
	a.respond("GET "+tokenKind.apiPath("t"), `{"AccessorID": "t", "Local": true, "ModifyIndex": 6}`)
	a.HandleFunc("GET /v1/acl/token/self", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "rate limit exceeded", http.StatusTooManyRequests)
	})

	a.expect("acls/tokens/t/edit", nil, http.StatusTooManyRequests, "rate limit exceeded")
	a.expect("acls/tokens/t/edit?index=6", nil, http.StatusTooManyRequests, "rate limit exceeded", `id="editor"`)
}
