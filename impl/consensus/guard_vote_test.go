package consensus

import (
	"errors"
	"io"
	"testing"
)

// After a failed write, storing a vote must return an error even while the Node closes, or raft would grant the vote.
func TestVoteFailsAfterAFailedWrite(t *testing.T) {
	g := &guard{err: io.ErrShortWrite, closing: make(chan struct{})}
	g.running.Store(true)
	close(g.closing)
	if err := g.SetUint64([]byte("CurrentTerm"), 2); err != nil {
		t.Errorf("SetUint64(CurrentTerm) = %v, want nil, since raft would panic", err)
	}
	if err := g.SetUint64([]byte(voteTermKey), 2); !errors.Is(err, g.err) {
		t.Errorf("SetUint64(%s) = %v, want %v", voteTermKey, err, g.err)
	}
	if err := g.Set([]byte(voteCandidateKey), []byte("s1")); !errors.Is(err, g.err) {
		t.Errorf("Set(%s) = %v, want %v", voteCandidateKey, err, g.err)
	}
}
