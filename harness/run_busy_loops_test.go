package harness_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"tribune/harness"
	"tribune/internal/testenv"
)

func TestLongBusyLoopEndsTheRun(t *testing.T) {
	testenv.Long(t)
	const kind = harness.KindBusyLoop + ": harness_test.readEvents"
	for _, keys := range []string{
		"duration: 1h, faults: [{kind: slow-link, target: a, by: 1ms, at: 0s, for: 1h}]",
		"duration: 1h, compute: 1us, stall: 14ms",
	} {
		r, err := systems().Replay(t.Context(), shelfCase(t, "spins", keys), harness.ReplayOptions{Page: io.Discard})
		if err != nil || len(r.Problems) != 1 || r.Problems[0].Kind != kind || r.Virtual > time.Minute {
			t.Fatalf("Replay(%s) = %v after %v, with the problems %+v; want an early end with the kind %q",
				keys, err, r.Virtual, r.Problems, kind)
		}
		checkText(t, "Describe()", r.Describe(), "a busy loop: a at ", "readEvents (program_shelf_test.go:", `Kind: "`+kind, "!tribune/sim")
	}
}

// The world's last act is to kill the nodes, which lets their running goroutines go on until they wait.
func TestLongBusyLoopAtTheEndIsFound(t *testing.T) {
	testenv.Long(t)
	if r := runShelf(t, "spins briefly", "clients: 1, every: 10ms, duration: 1s"); !strings.HasPrefix(r.Problem, harness.KindBusyLoop) {
		t.Errorf("Run() has the problem %q, want a busy loop", r.Problem)
	}
}

func TestLongComputationCanBeAccepted(t *testing.T) {
	testenv.Long(t)
	r := runShelf(t, "computes", "duration: 10s")
	isAccepted := len(r.Problems) == 1 && strings.HasPrefix(r.Problems[0].Kind, harness.KindBusyLoop)
	if r.Problem != "" || !isAccepted || r.Healed < 10*time.Second {
		t.Errorf("Run() has the problems %+v, and its faults end at %v; want a whole run with an accepted busy loop", r.Problems, r.Healed)
	}
}
