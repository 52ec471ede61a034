package metrics_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/base/metrics"
)

func TestCompatibleRegistryAddsQuantiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		series := func(r *metrics.Registry) []string {
			r.Counter("events", "events", nil).Inc()
			requests := r.TimesBy("api.http", "requests", "method")
			for _, ms := range []time.Duration{2, 2, 2, 40} {
				requests("GET").Took(ms * time.Millisecond)
			}
			resolve := r.CompatibleTimes("resolve", "resolutions")
			started := resolve.Start()
			time.Sleep(3 * time.Millisecond)
			resolve.Stop(started)
			var text strings.Builder
			if err := r.WriteText(&text); err != nil {
				t.Fatal(err)
			}
			return strings.Split(text.String(), "\n")
		}
		usual, compatible := series(metrics.New()), series(metrics.NewCompatible())
		for _, line := range usual {
			if !slices.Contains(compatible, line) && line != "# TYPE consul_api_http histogram" {
				t.Errorf("WriteText() of NewCompatible() lacks the line %q of New()", line)
			}
		}
		for _, line := range []string{
			"# TYPE consul_api_http summary",
			`consul_api_http{method="GET",quantile="0.5"} 2`,
			`consul_api_http{method="GET",quantile="0.9"} 40`,
			`consul_api_http{method="GET",quantile="0.99"} 40`,
			`consul_resolve{quantile="0.5"} 3`,
			"consul_resolve_count 1",
		} {
			if !slices.Contains(compatible, line) || slices.Contains(usual, line) {
				t.Errorf("WriteText() = %q, want %q, and only with NewCompatible()", compatible, line)
			}
		}
	})
}
