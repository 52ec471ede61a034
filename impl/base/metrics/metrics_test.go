package metrics_test

import (
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"tribune/impl/base/metrics"
)

func mustText(t *testing.T, r *metrics.Registry) string {
	t.Helper()
	var b strings.Builder
	if err := r.WriteText(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestSummaryAndWriteText(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := metrics.New()
		level := 7.0
		r.Gauge("z.level", "a level", metrics.Labels{"datacenter": "dc1"}, func() float64 { return level })
		joined := r.Counter("join", "members that joined", metrics.Labels{"network": "wan"})
		r.Counter("join", "members that joined", metrics.Labels{"network": "lan"})
		durations := r.TimesBy("api.http", "request duration", "method")
		joined.Inc()
		joined.Inc()
		durations("PUT").Took(3 * time.Millisecond)
		durations("PUT").Took(7 * time.Millisecond)
		durations("GET").Took(time.Hour)
		level = 8
		time.Sleep(10 * time.Second)

		s, err := r.Summary()
		if err != nil {
			t.Fatal(err)
		}
		hour := float64(time.Hour / time.Millisecond)
		want := metrics.Summary{
			Timestamp: "2000-01-01 00:00:00 +0000 UTC",
			Gauges:    []metrics.Gauge{{"consul.z.level", 8, map[string]string{"datacenter": "dc1"}}},
			Points:    []struct{}{},
			Counters: []metrics.Sample{
				{Name: "consul.join", Labels: map[string]string{"network": "lan"}},
				{Name: "consul.join", Count: 2, Rate: 0.2, Sum: 2, Min: 1, Max: 1, Mean: 1,
					Labels: map[string]string{"network": "wan"}},
			},
			Samples: []metrics.Sample{
				{Name: "consul.api.http", Count: 1, Rate: hour / 10, Sum: hour, Min: hour, Max: hour, Mean: hour,
					Labels: map[string]string{"method": "GET"}},
				{Name: "consul.api.http", Count: 2, Rate: 1, Sum: 10, Min: 3, Max: 7, Mean: 5,
					Stddev: math.Sqrt(8), Labels: map[string]string{"method": "PUT"}},
			},
		}
		if d := cmp.Diff(want, s); d != "" {
			t.Errorf("Summary() (-want +got):\n%s", d)
		}
		for _, line := range []string{
			"# HELP consul_api_http request duration\n# TYPE consul_api_http histogram\n" +
				"consul_api_http_bucket{method=\"GET\",le=\"0.25\"} 0\n",
			"consul_api_http_bucket{method=\"PUT\",le=\"5\"} 1\nconsul_api_http_bucket{method=\"PUT\",le=\"10\"} 2\n",
			"consul_api_http_sum{method=\"PUT\"} 10\nconsul_api_http_count{method=\"PUT\"} 2\n",
			"consul_join{network=\"lan\"} 0\nconsul_join{network=\"wan\"} 2\n",
			"consul_z_level{datacenter=\"dc1\"} 8\n",
		} {
			if got := mustText(t, r); !strings.Contains(got, line) {
				t.Errorf("WriteText() =\n%s\nwant it to contain\n%s", got, line)
			}
		}
	})
}

func TestSummaryCoversOneInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := metrics.New()
		events, times := r.Counter("events", "events", nil), r.Times("times", "durations")
		start := time.Now()
		for _, step := range []struct {
			at     time.Duration
			events int
			want   int64
		}{
			{1 * time.Second, 2, 2}, // no interval is complete yet
			{9 * time.Second, 1, 3},
			{11 * time.Second, 5, 3},
			{25 * time.Second, 1, 5},
			{45 * time.Second, 7, 0},
			{50 * time.Second, 0, 7},
			{time.Minute, 0, 0},
		} {
			time.Sleep(time.Until(start.Add(step.at)))
			for range step.events {
				events.Inc()
				times.Took(time.Millisecond)
			}
			if s := mustSummary(t, r); s.Counters[0].Count != step.want || s.Samples[0].Count != step.want {
				t.Errorf("Summary() after %v = %+v, want counts of %d", step.at, s, step.want)
			}
		}
		if got, want := mustText(t, r), "consul_events 16\n"; !strings.Contains(got, want) {
			t.Errorf("WriteText() = %q, want the total, %q", got, want)
		}
	})
}

func TestUnusedMetricsAreZero(t *testing.T) {
	r := metrics.New()
	r.Times("idle", "an unused histogram")
	r.Counter("never", "an unused counter", nil)
	s, err := r.Summary()
	if err != nil || len(s.Samples) != 1 || len(s.Counters) != 1 || s.Samples[0].Mean != 0 || s.Counters[0].Mean != 0 {
		t.Errorf("Summary() = %+v, %v; want one sample and one counter with mean 0", s, err)
	}
	if got := mustText(t, r); strings.Contains(got, "NaN") || !strings.Contains(got, "consul_idle_count 0\n") {
		t.Errorf("WriteText() = %q, want consul_idle_count 0 and no NaN", got)
	}
}

func TestRegistriesShareNothing(t *testing.T) {
	one, other := metrics.New(), metrics.New()
	one.Process("1.2.3")
	other.Process("4.5.6")
	if got := mustText(t, other); !strings.Contains(got, `consul_version{pre_release="",version="4.5.6"} 1`) ||
		strings.Contains(got, "1.2.3") {
		t.Errorf("WriteText() = %q, want only version 4.5.6", got)
	}
	for _, g := range mustSummary(t, one).Gauges {
		if !strings.HasPrefix(g.Name, "consul.runtime.total_gc_") && g.Value <= 0 && g.Name != "consul.runtime.free_count" {
			t.Errorf("gauge %s = %v, want a positive value", g.Name, g.Value)
		}
	}
}

func mustSummary(t *testing.T, r *metrics.Registry) metrics.Summary {
	t.Helper()
	s, err := r.Summary()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestDuplicateMetricPanics(t *testing.T) {
	r := metrics.New()
	r.Counter("a", "a", nil)
	defer func() {
		if recover() == nil {
			t.Error("a second Counter(\"a\") returned, want a panic")
		}
	}()
	r.Counter("a", "a", nil)
}
