package launch_test

import (
	"os"
	"strings"
	"testing"

	"tribune/sim/launch"
)

func TestProcessOptionsReachChild(t *testing.T) {
	var state *os.ProcessState
	ctx := launch.WithProcessOptions(t.Context(), launch.ProcessOptions{
		Env:    []string{"SWITCH=7"},
		Exited: func(s *os.ProcessState) { state = s },
	})
	out, err := launch.Output(ctx, launch.Spec{Main: "environment"})
	if err != nil || !strings.Contains(string(out), `"SWITCH=7"`) || state == nil || !state.Success() {
		t.Errorf("Output(environment) = %s, %v, with state %v; want SWITCH=7 and a successful exit", out, err, state)
	}
}

func TestCPULimitEndsSpinningChild(t *testing.T) {
	ctx := launch.WithProcessOptions(t.Context(), launch.ProcessOptions{CPULimit: 1})
	if _, err := launch.Output(ctx, launch.Spec{Main: "spin"}); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Errorf("Output(spin) = %v, want the child to be killed", err)
	}
}
