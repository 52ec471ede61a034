package ui

import (
	"html"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

// fakeAPI stands in for an agent, in tests that look at the UI's calls or need responses that are costly to arrange.
type fakeAPI struct {
	*http.ServeMux
	t *testing.T
}

func newFakeAPI(t *testing.T) fakeAPI {
	a := fakeAPI{http.NewServeMux(), t}
	a.respond("GET /v1/status/leader", `"s1"`)
	a.respond("GET /v1/acl/replication", "{}")
	a.respond("GET /v1/acl/token/self", `{"AccessorID": "own"}`)
	return a
}

func (a fakeAPI) respond(pattern, body string) {
	a.HandleFunc(pattern, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, body) })
}

// expect opens a page of dc1, or submits form to it if that is not nil. It checks the status and that the page has
// the texts, in order. It returns the page's HTML.
func (a fakeAPI) expect(path string, form url.Values, status int, texts ...string) string {
	a.t.Helper()
	r := httptest.NewRequest("GET", "/ui/dc1/"+path, nil)
	if form != nil {
		r = httptest.NewRequest("POST", "/ui/dc1/"+path, strings.NewReader("form-token=t&"+form.Encode()))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	r.AddCookie(&http.Cookie{Name: formCookie, Value: "t"})
	w := httptest.NewRecorder()
	New(Config{API: a, Logger: slog.Default(), Path: "/ui/", Datacenter: "dc1", ACL: true}).ServeHTTP(w, r)

	_, page, _ := strings.Cut(w.Body.String(), "<main")
	if w.Code != status {
		a.t.Fatalf("%s %s = %d\n%.6000s\nwant %d", r.Method, r.URL, w.Code, page, status)
	}
	rest := html.UnescapeString(page)
	for _, text := range texts {
		var found bool
		if _, rest, found = strings.Cut(rest, text); !found {
			a.t.Fatalf("%s %s =\n%.6000s\nwant %q, in the order of %q", r.Method, r.URL, page, text, texts)
		}
	}
	return page
}
