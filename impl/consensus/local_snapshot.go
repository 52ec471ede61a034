package consensus

import (
	"errors"

	"github.com/hashicorp/raft"
)

// localSnapshot is a snapshot of this server's own state, which raft writes concurrently with its other work.
// raft 1.8 treats it as the newest as soon as it is written, even if the leader's snapshot of a later state
// was installed meanwhile (hashicorp/raft#248). The server would then end its log where its local snapshot
// ends, refuse all entries of the leader, and could vote for a candidate with an older log. So
//
//   - a local snapshot that was superseded fails, and
//   - from the moment a local snapshot is renamed into place until raft has recorded and released it, no
//     other snapshot can be renamed.
type localSnapshot struct {
	raft.FSMSnapshot
	lockedStore *snapshotStore // the store whose renameMu this snapshot holds, or nil
}

// errSuperseded fails a local snapshot that is older than an installed one.
var errSuperseded = errors.New("a snapshot of a later state was installed meanwhile")

// Persist implements raft.FSMSnapshot.
func (s *localSnapshot) Persist(sink raft.SnapshotSink) error {
	if fileSink, ok := sink.(*snapshotSink); ok {
		fileSink.local = s
	}
	return s.FSMSnapshot.Persist(sink)
}

// Release implements raft.FSMSnapshot. raft always calls it last.
func (s *localSnapshot) Release() {
	if s.lockedStore != nil {
		s.lockedStore.renameMu.Unlock()
	}
	s.FSMSnapshot.Release()
}
