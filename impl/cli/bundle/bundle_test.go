package bundle

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	capi "github.com/hashicorp/consul/api"
)

// emptyAgent responds to every request with an empty object.
type emptyAgent struct{}

func (emptyAgent) RoundTrip(*http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	_, err := w.WriteString("{}")
	return w.Result(), err
}

func TestRecordTakesEachSampleOnce(t *testing.T) {
	for _, tt := range []struct {
		duration time.Duration
		want     []int // seconds from the start
	}{
		{10 * time.Second, []int{0, 5, 10}},
		{10500 * time.Millisecond, []int{0, 5, 10}},
		{12 * time.Second, []int{0, 5, 10, 12}},
	} {
		synctest.Test(t, func(t *testing.T) {
			config := &capi.Config{HttpClient: &http.Client{Transport: emptyAgent{}}}
			dir, start := filepath.Join(t.TempDir(), "debug"), time.Now()
			o := Options{Duration: tt.duration, Interval: 5 * time.Second, Targets: []string{"pprof"}, Progress: func(string) {}}
			if err := Record(t.Context(), config, dir, o); err != nil {
				t.Fatalf("Record for %v: %v", tt.duration, err)
			}
			var got []int
			for second := range 20 {
				subdir := start.Add(time.Duration(second) * time.Second).UTC().Format(TimeLayout)
				profile, _ := os.ReadFile(filepath.Join(dir, subdir, "heap.prof")) // most seconds have none
				for range len(profile) / len("{}") {
					got = append(got, second)
				}
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("Record for %v took heap profiles at seconds %v, want %v", tt.duration, got, tt.want)
			}
		})
	}
}

// stalledAgent never responds to requests for heap and goroutine profiles.
type stalledAgent struct{}

func (stalledAgent) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path == "/debug/pprof/heap" || r.URL.Path == "/debug/pprof/goroutine" {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	return emptyAgent{}.RoundTrip(r)
}

func TestRecordEndsIfAgentStalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := &capi.Config{HttpClient: &http.Client{Transport: stalledAgent{}}}
		dir := filepath.Join(t.TempDir(), "debug")
		o := Options{Duration: 10 * time.Second, Interval: 5 * time.Second, Targets: []string{"pprof"}, Progress: func(string) {}}
		if err := Record(t.Context(), config, dir, o); err != nil {
			t.Fatalf("Record: %v", err)
		}
		index, err := os.ReadFile(filepath.Join(dir, "index.json"))
		if err != nil || !strings.Contains(string(index), "heap.prof") || !strings.Contains(string(index), "goroutine.prof") {
			t.Errorf("index.json = %s, %v; want failures for heap.prof and goroutine.prof", index, err)
		}
	})
}
