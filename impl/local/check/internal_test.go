package check

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"tribune/impl/api"
)

// statusAfter is a simple reference for thresholds: it applies Consul's documented rules to the
// list of all results. A streak that begins with the first result meets every threshold.
func statusAfter(d api.CheckDefinition, results []string) string {
	last := results[len(results)-1]
	streak := 0
	failed := func(s string) bool { return s == api.HealthCritical }
	for i := len(results) - 1; i >= 0 && failed(results[i]) == failed(last); i-- {
		streak++
	}
	if streak == len(results) {
		streak = 1 << 20
	}
	switch {
	case !failed(last) && streak >= d.SuccessBeforePassing:
		return last
	case failed(last) && streak >= d.FailuresBeforeCritical:
		return api.HealthCritical
	case failed(last) && d.FailuresBeforeWarning > 0 && streak >= d.FailuresBeforeWarning:
		return api.HealthWarning
	}
	return ""
}

func TestThresholdsEqualReference(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := api.CheckDefinition{
			SuccessBeforePassing:   rapid.IntRange(0, 4).Draw(t, "passing"),
			FailuresBeforeCritical: rapid.IntRange(0, 4).Draw(t, "critical"),
		}
		d.FailuresBeforeWarning = rapid.IntRange(0, d.FailuresBeforeCritical).Draw(t, "warning")
		results := rapid.SliceOfN(rapid.SampledFrom([]string{api.HealthPassing, api.HealthWarning, api.HealthCritical,
			api.HealthCritical}), 1, 40).Draw(t, "results")
		counts := newThresholds(d)
		for i, status := range results {
			if got, want := counts.add(status), statusAfter(d, results[:i+1]); got != want {
				t.Fatalf("add() after %q = %q, want %q", results[:i+1], got, want)
			}
		}
	})
}

func TestTail(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limit := rapid.IntRange(1, 20).Draw(t, "limit")
		written := ""
		out := tail{limit: limit}
		for _, s := range rapid.SliceOf(rapid.StringMatching("[a-z]{0,30}")).Draw(t, "writes") {
			if n, err := out.Write([]byte(s)); n != len(s) || err != nil {
				t.Fatalf("Write(%q) = %d, %v; want %d, nil", s, n, err, len(s))
			}
			written += s
			want := written
			if cut := len(written) - limit; cut > 0 {
				want = fmt.Sprintf("Captured %d of %d bytes\n...\n%s", limit, len(written), written[cut:])
			}
			if got := out.String(); got != want {
				t.Fatalf("String() after writing %q = %q, want %q", written, got, want)
			}
			if got := out.asParagraph(); got != strings.TrimRight("\n\n"+want, "\n") {
				t.Fatalf("asParagraph() = %q, want %q as a paragraph", got, want)
			}
		}
	})
}

func TestURLWithBrackets(t *testing.T) {
	for url, want := range map[string]string{
		"http://::1:8080/a::1:2":                 "http://[::1]:8080/a::1:2",
		"https://u:p@fd00:0:0:0:0:0:0:7:44300?a": "https://u:p@[fd00:0:0:0:0:0:0:7]:44300?a",
		"http://fd00::7/":                        "http://[fd00::7]/",
		"http://[::1]:80/":                       "http://[::1]:80/",
		"http://10.0.0.1:80":                     "http://10.0.0.1:80",
		"web":                                    "web",
	} {
		if got := urlWithBrackets(url); got != want {
			t.Errorf("urlWithBrackets(%q) = %q, want %q", url, got, want)
		}
	}
}
