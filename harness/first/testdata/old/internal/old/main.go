//go:debug panicnil=1

// Command old runs only if it is built as in a module with memberlist 0.5.0 and Go 1.21. It does not
// compile with the memberlist of Tribune. See .ci/outside.
package main

import (
	"fmt"
	"log"
	"net/http"
	"net/url"
	"os"
	"path"
	"reflect"
	"runtime"
	"strings"

	metrics "github.com/armon/go-metrics"
	"github.com/hashicorp/memberlist"
)

const wanted = "v0.5.0"

var port = os.Getenv("PORT")

func main() {
	config := memberlist.DefaultLANConfig()
	config.MetricLabels = []metrics.Label{{Name: "zone", Value: "1"}}
	if v := version(); v != wanted {
		log.Fatalf("built with memberlist %s, want %s", v, wanted)
	}
	http.HandleFunc("/zone", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, config.MetricLabels) })
	mux := http.NewServeMux()
	const wildcard = "/{id}"
	mux.Handle(wildcard, http.NotFoundHandler())
	if _, pattern := mux.Handler(&http.Request{Method: "GET", URL: &url.URL{Path: "/7"}}); pattern != "" {
		log.Fatal("ServeMux patterns have wildcards, want the behavior of Go 1.21")
	}
	log.Fatal(http.ListenAndServe(":"+port, nil))
}

// version returns the version of memberlist, from the name of its folder in the module cache.
func version() string {
	pc := reflect.ValueOf(memberlist.Create).Pointer()
	file, _ := runtime.FuncForPC(pc).FileLine(pc)
	_, v, _ := strings.Cut(path.Base(path.Dir(file)), "@")
	return v
}
