package ui

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestSaveLosesRace changes a role between the UI's read and its write, which no test with an agent can time.
// The list of policies fails too, and the form must keep its checked policy.
func TestSaveLosesRace(t *testing.T) {
	stored := `{"ID": "r", "ModifyIndex": 5}`
	api := http.NewServeMux()
	api.HandleFunc("GET /v1/status/leader", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `"s1"`) })
	api.HandleFunc("GET /v1/acl/replication", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") })
	api.HandleFunc("GET /v1/acl/role/r", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, stored) })
	api.HandleFunc("PUT /v1/acl/role/r", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("cas") != "5" {
			t.Errorf("the UI sent PUT %s, want cas=5", r.URL)
		}
		stored = `{"ID": "r", "Name": "theirs", "ModifyIndex": 6}`
		http.Error(w, "cas index 5 is stale: the object was modified at index 6", http.StatusBadRequest)
	})

	r := httptest.NewRequest("POST", "/ui/dc1/acls/roles/r/edit", strings.NewReader("form-token=t&index=5&name=mine&policy=p"))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.AddCookie(&http.Cookie{Name: formCookie, Value: "t"})
	w := httptest.NewRecorder()
	New(Config{API: api, Logger: slog.Default(), Path: "/ui/", Datacenter: "dc1", ACL: true}).ServeHTTP(w, r)

	for _, want := range []string{"mine", "theirs", `name="index" value="6"`, `value="p" checked`, "list is incomplete"} {
		if w.Code != http.StatusConflict || !strings.Contains(w.Body.String(), want) {
			t.Fatalf("POST %s = %d\n%s\nwant 409 with %q", r.URL, w.Code, w.Body, want)
		}
	}
}
