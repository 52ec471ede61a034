package deadline_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"tribune/scenarios/workload/deadline"
)

func TestRun(t *testing.T) {
	const margin, limit = time.Minute, 10 * time.Second
	for _, tc := range []struct {
		name      string
		durations []time.Duration // of the phases
		wantBegun int
		wantErr   string
	}{
		{"phases share the margin", []time.Duration{40 * time.Second, 39 * time.Second}, 2, ""},
		{"unused time remains", []time.Duration{0, 79 * time.Second}, 2, ""},
		{"first phase hangs", []time.Duration{time.Hour, 0}, 1,
			"the run did not end within 1m10s after the faults: it has waited 1m10s for phase 1"},
		{"second phase hangs", []time.Duration{5 * time.Second, time.Hour, 0}, 2,
			"the run did not end within 1m20s after the faults: it has waited 1m15s for phase 2"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				begun, gotErr := 0, ""
				err := deadline.Run(margin, func(d *deadline.Deadline) {
					for i, duration := range tc.durations {
						d.Begin(fmt.Sprint("phase ", i+1), limit)
						begun++
						time.Sleep(duration)
					}
				})
				if err != nil {
					gotErr = err.Error()
				}
				time.Sleep(2 * time.Hour) // an abandoned phase ends
				if begun != tc.wantBegun || gotErr != tc.wantErr {
					t.Errorf("Run(%v) began %d phases and returned %q, want %d and %q",
						tc.durations, begun, gotErr, tc.wantBegun, tc.wantErr)
				}
			})
		})
	}
}
