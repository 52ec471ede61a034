package fsm_test

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"tribune/impl/fsm"
	"tribune/impl/fsm/restore"
	"tribune/impl/store/feature"
)

// newUpgradedMachine returns a machine that follows the write rules of release 0.2.0.
func newUpgradedMachine(t *testing.T) *machine {
	m := newMachine(t)
	m.must(fsm.WriteRulesType, struct{}{})
	return m
}

// persisted returns raft's snapshot of the state.
func (m *machine) persisted() []byte {
	m.t.Helper()
	var out sink
	snapshot, err := m.Snapshot()
	if err == nil {
		err = snapshot.Persist(&out)
	}
	if err != nil {
		m.t.Fatal(err)
	}
	return out.Bytes()
}

// restarted returns a machine that has loaded a snapshot of m.
func (m *machine) restarted() *machine {
	m.t.Helper()
	next := newMachine(m.t)
	next.index = m.index
	if err := next.Restore(io.NopCloser(bytes.NewReader(m.persisted()))); err != nil {
		m.t.Fatal(err)
	}
	return next
}

// restoreBackup replaces the state as an operator's restore does.
func (m *machine) restoreBackup(s *fsm.State) any {
	m.t.Helper()
	var upload bytes.Buffer
	if err := fsm.WriteUpload(&upload, s); err != nil {
		m.t.Fatal(err)
	}
	m.must(fsm.RestoreType, restore.Command{Op: restore.OpAppend, ID: "r", Data: upload.Bytes()})
	return m.apply(fsm.RestoreType, restore.Command{Op: restore.OpCommit, ID: "r", Seq: 1})
}

// TestEnabledFeatureLocksOutOldReleases checks the header, which is all that release 0.1.0 can refuse a snapshot by.
func TestEnabledFeatureLocksOutOldReleases(t *testing.T) {
	for want, m := range map[string]*machine{"tribune state 1": newMachine(t), "tribune state 3": newUpgradedMachine(t)} {
		if got, _, _ := strings.Cut(string(m.persisted()), "\n"); got != want {
			t.Errorf("header of the snapshot = %q, want %q", got, want)
		}
	}
}

func TestOnlyItsCommandChangesAFeature(t *testing.T) {
	for want, m := range map[bool]*machine{false: newMachine(t), true: newUpgradedMachine(t)} {
		if got := feature.WriteRules.Enabled(m.restarted().Store().Read()); got != want {
			t.Errorf("Enabled() after a restart = %v, want %v", got, want)
		}
		for _, f := range []feature.Feature{feature.None, feature.WriteRules} {
			response := m.restoreBackup(&fsm.State{Feature: f})
			if got := feature.WriteRules.Enabled(m.Store().Read()); response != nil || got != want {
				t.Errorf("restore of a state with feature %d = %v, then Enabled() = %v; want nil and %v", f, response, got, want)
			}
		}
	}
}

func TestStateWithUnknownFeatureIsRefused(t *testing.T) {
	err, _ := newMachine(t).restoreBackup(&fsm.State{Feature: feature.Newest + 1}).(error)
	if want := "must be upgraded"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("restore = %v, want an error with %q", err, want)
	}
}
