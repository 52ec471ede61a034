package bundle

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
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
			client, err := capi.NewClient(&capi.Config{HttpClient: &http.Client{Transport: emptyAgent{}}})
			if err != nil {
				t.Fatal(err)
			}
			dir, start := filepath.Join(t.TempDir(), "debug"), time.Now()
			o := Options{Duration: tt.duration, Interval: 5 * time.Second, Targets: []string{"pprof"}, Progress: func(string) {}}
			if err := Record(t.Context(), client, dir, o); err != nil {
				t.Fatalf("Record for %v: %v", tt.duration, err)
			}
			var got []int
			for second := range 20 {
				folder := start.Add(time.Duration(second) * time.Second).UTC().Format(TimeLayout)
				profile, _ := os.ReadFile(filepath.Join(dir, folder, "heap.prof")) // most seconds have none
				for range len(profile) / len("{}") {
					got = append(got, second)
				}
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("Record for %v took heap profiles at the seconds %v, want %v", tt.duration, got, tt.want)
			}
		})
	}
}
