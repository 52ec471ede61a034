package spec_test

import (
	"testing"
	"time"

	"tribune/scenarios/spec"
)

func TestStartWindow(t *testing.T) {
	const s = time.Second
	for _, test := range []struct {
		site                       bool
		firstFault, duration, want time.Duration
	}{
		{false, 60 * s, 200 * s, 0},
		{true, 0, 200 * s, 0},
		{true, 10 * s, 200 * s, s},
		{true, 30 * s, 200 * s, 18 * s},
		{true, 30 * s, 40 * s, 8 * s},
		{true, 90 * s, 200 * s, 30 * s},
	} {
		scenario := spec.Defaults()
		scenario.Duration.Duration = test.duration
		scenario.Faults = []spec.Fault{{Kind: "kill", At: spec.Duration{Duration: test.firstFault}}}
		if test.site {
			scenario.Applications = &spec.Applications{}
		}
		if got := scenario.StartWindow(); got != test.want {
			t.Errorf("StartWindow() = %v, want %v for a site: %t, with a fault at %v of %v",
				got, test.want, test.site, test.firstFault, test.duration)
		}
	}
}
