package check_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"tribune/impl/api"
)

func TestHTTPCheckUsesProxy(t *testing.T) {
	inWorld(t, func(w *world) {
		w.serve(":3128", func(rw http.ResponseWriter, r *http.Request) {
			_, _ = io.WriteString(rw, "proxied "+r.URL.String())
		})
		w.Setenv("HTTP_PROXY", "http://10.0.0.2:3128")
		if r := w.firstResult(api.CheckDefinition{HTTP: "http://far.example/health"}); r.status != api.HealthPassing ||
			!strings.HasSuffix(r.output, "proxied http://far.example/health") {
			t.Errorf("check result = %+v, want passing with the proxy's response", r)
		}
	})
}
