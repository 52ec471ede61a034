package draw

import (
	"testing"
	"time"

	"tribune/scenarios/spec"
)

func TestStormsCompareTheServersOften(t *testing.T) {
	base := spec.Defaults()
	base.Storm = true
	base.Focus = spec.FocusEach
	for seed := range uint64(SeedsForEachFocus()) {
		s := Scenario(base, seed+1)
		if s.IsStepwise() || len(s.Workload.Audits) > 0 || s.Config != nil {
			continue
		}
		if got := s.Agent.VerifyInterval.Duration; got < time.Second || got > 6*time.Second {
			t.Errorf("Scenario(a storm, seed %d) has the raft_verify_interval %v, want a few seconds", seed+1, got)
		}
	}
}
