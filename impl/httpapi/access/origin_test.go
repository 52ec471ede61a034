package access_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"tribune/impl/httpapi/access"
)

func TestCrossOriginWrites(t *testing.T) {
	const self, page = "http://agent.test:8500", "https://page.test"
	cors := func(origin string) access.Rules {
		return access.Rules{Headers: map[string]string{"access-control-allow-origin": origin}}
	}
	for _, tt := range []struct {
		rules                     access.Rules
		method, origin, fetchSite string
		want                      int
		wantCORS                  string
	}{
		{access.Rules{}, "PUT", "", "", 200, ""},
		{access.Rules{}, "PUT", self, "", 200, ""},
		{access.Rules{}, "PUT", "https://proxy.test", "same-origin", 200, ""},
		{access.Rules{}, "GET", page, "cross-site", 200, ""},
		{access.Rules{}, "POST", page, "cross-site", 403, ""},
		{access.Rules{}, "POST", page, "", 403, ""},
		{access.Rules{}, "POST", "null", "", 403, ""},
		{access.Rules{}, "DELETE", "http://agent.test:8080", "same-site", 403, ""},
		{access.Rules{Origins: []string{page}}, "OPTIONS", page, "cross-site", 200, page},
		{access.Rules{Origins: []string{page}}, "PUT", page, "cross-site", 200, page},
		{access.Rules{Origins: []string{page}}, "PUT", page + ".other.test", "cross-site", 403, ""},
		{cors(page), "PUT", page, "cross-site", 200, page},
		{cors(page), "PUT", "https://other.test", "cross-site", 403, page},
		{cors("*"), "PUT", page, "cross-site", 200, "*"},
	} {
		r := httptest.NewRequest(tt.method, self+"/v1/query", nil)
		r.Header.Set("Origin", tt.origin)
		r.Header.Set("Sec-Fetch-Site", tt.fetchSite)
		w := httptest.NewRecorder()
		tt.rules.Handler(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})).ServeHTTP(w, r)
		if got := w.Header().Get("Access-Control-Allow-Origin"); w.Code != tt.want || got != tt.wantCORS {
			t.Errorf("%+v: %s from %q (%s) = %d, Access-Control-Allow-Origin %q; want %d, %q",
				tt.rules, tt.method, tt.origin, tt.fetchSite, w.Code, got, tt.want, tt.wantCORS)
		}
	}
}
