//go:build interop

package interop

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// requestLog is a transport that records successful requests.
type requestLog struct {
	mu        sync.Mutex
	succeeded map[string]bool // "METHOD /path"
}

// RoundTrip implements http.RoundTripper.
func (l *requestLog) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := http.DefaultTransport.RoundTrip(r)
	if err == nil && resp.StatusCode/100 == 2 {
		l.mu.Lock()
		defer l.mu.Unlock()
		if l.succeeded == nil {
			l.succeeded = map[string]bool{}
		}
		l.succeeded[r.Method+" "+r.URL.Path] = true
	}
	return resp, err
}

// routeRow matches a row of a route table in impl/httpapi, and captures its path and its methods.
// A path that ends in a slash is a prefix.
var (
	routeRow   = regexp.MustCompile(`\{"(/v1/[^"]+)", (get|put|\[\]string\{[^}]*\}), `)
	methodName = regexp.MustCompile(`[A-Z]+`)
)

// endpoints reads the agent's endpoints from the sources, as "METHOD /path", except those of ACLs, the
// keyring, the UI's overviews and the service mesh. It finds only rows whose path is a string literal.
func endpoints(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob("../httpapi/*.go")
	must(t, err)
	var all []string
	for _, file := range files {
		// The official Go client's own tests cover ACLs and the keyring. That client has no methods for the
		// UI's overviews. Most routes of the service mesh never succeed.
		if strings.HasSuffix(file, "_test.go") ||
			slices.Contains([]string{"acl.go", "keyring.go", "overview.go", "nomesh.go"}, filepath.Base(file)) {
			continue
		}
		text, err := os.ReadFile(file)
		must(t, err)
		for _, match := range routeRow.FindAllStringSubmatch(string(text), -1) {
			methods := match[2]
			if methods == "get" || methods == "put" {
				methods = strings.ToUpper(methods)
			}
			for _, m := range methodName.FindAllString(methods, -1) {
				all = append(all, m+" "+match[1])
			}
		}
	}
	if len(all) < 60 {
		t.Fatalf("found %d endpoints in impl/httpapi, want at least 60; has the form of its tables changed? %q",
			len(all), all)
	}
	return all
}

// unused lists the endpoints without a successful request.
func (l *requestLog) unused(all []string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	used := map[string]bool{}
	for request := range l.succeeded {
		used[endpointOf(request, all)] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(e string) bool { return used[e] })
}

// endpointOf returns the endpoint of a request: the one with the exact path, or else the longest
// matching prefix.
func endpointOf(request string, all []string) string {
	longest := ""
	for _, e := range all {
		if e == request {
			return e
		}
		if strings.HasSuffix(e, "/") && strings.HasPrefix(request, e) && len(e) > len(longest) {
			longest = e
		}
	}
	return longest
}
