//go:build linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSickLeaderWithoutStraceIsNoted(t *testing.T) {
	emptyPath(t)
	s := study{options: options{part: partSite, only: "sick"}, systems: []system{consul{label: base}, etcd{}}}
	s.addSickLeader(t.Context())
	notes := strings.Join(s.missing, " ")
	checkContains(t, notes, notes, "A sick leader was not measured", "strace is not in PATH", "Install strace")
	for _, trial := range s.trials() {
		if len(trial.systems) > 0 {
			t.Errorf("without strace, trial %q has the systems %v, want none", trial.name, trial.systems)
		}
	}
}

func TestSystemsOfEachDisruption(t *testing.T) {
	s := study{systems: []system{consul{label: base}, consul{label: consulName}, etcd{}}, hasSickLeader: true}
	for op, want := range map[operation][]string{
		rollingRestart:         {base, consulName},
		killedLeader:           {base, consulName, etcdName},
		frozenLeader:           {base, consulName},
		sickLeader:             {base, consulName, etcdName},
		sickLeaderShortTimeout: {base, consulName},
	} {
		var got []string
		for _, sys := range s.disruptedSystems(op) {
			got = append(got, sys.name())
		}
		if !slices.Equal(got, want) {
			t.Errorf("disruptedSystems(%q) = %q, want %q", op, got, want)
		}
	}
}

// A leader that was never sick must not pass for one that was replaced at once.
func TestDelaySyncsFailsWithItsTracer(t *testing.T) {
	for _, c := range []struct{ script, want string }{
		{"echo 'attach: Operation not permitted' >&2", `did not attach to the leader, and printed "attach: Operation not permitted"`},
		{"echo 'Process 1 attached' >&2; echo 'out of memory' >&2", `exited within 1h0m0s, and printed "out of memory\n"`},
	} {
		if err := os.WriteFile(filepath.Join(emptyPath(t), "strace"), []byte("#!/bin/sh\n"+c.script), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := delaySyncs(t.Context(), os.Getpid(), time.Hour); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("delaySyncs() with the strace %q = %v, want an error with %q", c.script, err, c.want)
		}
	}
}
