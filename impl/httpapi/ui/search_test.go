package ui

import (
	"io"
	"net/http"
	"net/url"
	"testing"
)

// The search is a filter only for nodes, and the problems, which come first, contain its text.
func TestEachListReadsTheSearchItself(t *testing.T) {
	a := newFakeAPI(t)
	for path, found := range map[string]string{
		problemsPath:  `{"Total": 1, "Items": [{"Node": "by-words", "Status": "critical"}]}`,
		instancesPath: "{}",
		sessionsPath:  "{}",
	} {
		a.HandleFunc("GET "+path, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Has("filter") {
				http.Error(w, `Selector "Address" is not valid`, http.StatusBadRequest)
				return
			}
			io.WriteString(w, found)
		})
	}
	a.HandleFunc("GET "+nodesPath, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("filter") {
			io.WriteString(w, `{"Total": 1, "Items": [{"Node": {"Node": "by-filter"}, "Status": "passing"}]}`)
			return
		}
		io.WriteString(w, "{}")
	})
	a.respond("GET /v1/kv/", "[]")
	a.expect("search?filter="+url.QueryEscape(`Address == "10.0.0.1"`), nil, http.StatusOK,
		"by-words", "by-filter", "Not searched", "Instances")
}
