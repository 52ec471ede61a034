package scenarios_test

import (
	"os"
	"testing"

	"tribune/scenarios/runner"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
	"tribune/sim/launch/libraries"
)

// TestLibraryPatchesPreserveFingerprints compares runs with the patched and with the released gossip libraries.
//
// The compiler seeds maps on the stack without maps_rand. So the agent's callbacks for the duplicate messages that the
// patches skip, such as NotifyAlive, must not create one.
func TestLibraryPatchesPreserveFingerprints(t *testing.T) {
	if os.Getenv("TRIBUNE_LIBRARIES") == "" {
		t.Skip("builds simctl twice; run make libraries")
	}
	build := func(omit []string) string {
		binary, err := launch.Build(launch.Options{Package: "tribune/cmd/simctl", Omit: omit, Patches: []overlay.Patch{{
			Name: "constant-map-seeds",
			Why:  "the released libraries create more maps, whose hash seeds would advance the node's random stream",
			File: "runtime/rand.go",
			Old:  "func maps_rand() uint64 {\n	return rand()\n",
			New:  "func maps_rand() uint64 {\n	return 0\n",
		}}})
		if err != nil {
			t.Fatal(err)
		}
		return binary
	}
	var names []string
	for _, p := range libraries.Faster() {
		names = append(names, p.Name)
	}
	binaries := [2]string{build(nil), build(names)}
	for file, agents := range map[string]int{
		"events.yaml": 100, "leave-under-loss.yaml": 30, "renames.yaml": 12, "old-incarnation.yaml": 12,
	} {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			s := load(t, file)
			s.Topology.Agents = agents
			s.RealJoins = true
			s.Schedule.Kind = "shuffle" // other schedules can preempt a goroutine at each lock
			var fingerprints [2]string
			for i, binary := range binaries {
				order := runner.Order{Scenario: s, Seed: 1, Unchecked: true}
				r, err := runner.Run(t.Context(), binary, order, launch.Perturb{}, runner.Listener{})
				if err != nil {
					t.Fatal(err)
				}
				fingerprints[i] = r.Fingerprint
			}
			if fingerprints[0] != fingerprints[1] {
				t.Errorf("Run() with the patches: fingerprint = %s, want %s as without them",
					fingerprints[0], fingerprints[1])
			}
		})
	}
}
