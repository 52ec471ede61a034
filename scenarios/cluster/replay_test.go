package cluster

import (
	"errors"
	"testing"

	"tribune/impl/fsm"
	"tribune/linearizability/raftsafety"
)

func TestBlame(t *testing.T) {
	for lossySample, want := range []string{
		"exactly-once application: they differ",
		"restorable state: a raft snapshot does not restore the state at index 16: lost row; also, they differ",
		"restorable state: a raft snapshot does not restore the state at index 14: lost row; also, they differ",
	} {
		sample := 0
		violated, text := blame("they differ", make([]raftsafety.Entry, 16), func(f *fsm.FSM) error {
			if sample++; sample == lossySample {
				return errors.New("lost row")
			}
			return checkRaftSnapshot(f, nil)
		})
		if got := violated.Name + ": " + text; got != want {
			t.Errorf("blame() = %s, want %s", got, want)
		}
	}
}
