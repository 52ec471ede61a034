package consensus

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"tribune/impl/base/system"
)

// raft never replaces a committed entry, and it takes two entries with the same index and term for the same entry. A
// recovery can break both rules: it continues from one server's log, while a lost server may have committed more.
// If that server returns, two histories meet. So a recovery gives the cluster another ID, and envelopes keep the two apart.
// Two further checks are for recoveries that have kept the ID: those of earlier releases, and of a cluster without one.
//
//   - A recovery begins a new era of terms: the first with term 1,000,000,000, the second with 2,000,000,000. No number of
//     elections reaches the next era, and a server with a log refuses the messages of any other. It cannot tell which of
//     the two histories the operator wants, so it goes on with its own.
//   - Within an era, a server stops if its leader contradicts an entry that it has applied. That covers the recoveries
//     of releases before 0.5.0, which began no era. It changes nothing in its log, which may be the only copy of the
//     writes that the recovery lost.

// termsPerEra is enough for one election a second for 30 years.
const termsPerEra = 1_000_000_000

// Era returns the number of recoveries that came before a term.
func Era(term uint64) uint64 { return term / termsPerEra }

// divergedFile holds the reason why this server has stopped, and keeps it from starting again. Otherwise two such
// servers could elect a leader whenever they do not reach the recovered cluster.
const divergedFile = "diverged"

// incompleteRecovery is the content of divergedFile while a recovery changes the data.
const incompleteRecovery = "a recovery has begun on this server, and has not been completed"

// errDiverged returns the error of a server whose history is not that of its cluster.
func errDiverged(dir, reason string) error {
	return fmt.Errorf("this server's data differ from its cluster's: %s. Move %s away and start the server again: it then "+
		"copies the cluster's data. See \"Recover a lost majority\" in docs/agent/runbook.md for how to keep this server's data",
		reason, dir)
}

// checkNotDiverged returns an error if dir has a divergedFile.
func checkNotDiverged(dir string) error {
	reason, err := os.ReadFile(filepath.Join(dir, divergedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if string(reason) == incompleteRecovery {
		return fmt.Errorf("%s. To complete it, write %s again; see 'tribune recover -h'. If the other servers still have "+
			"a leader, move %s away instead: this server then copies their data", incompleteRecovery, peersFile, dir)
	}
	return errDiverged(dir, string(reason))
}

// diverge makes the Node fail, now and at every later start. It returns the Node's error.
func (n *Node) diverge(reason string) error {
	err := n.log.fail(errDiverged(n.config.Dir, reason))
	n.diverged.Do(func() {
		if err := system.ReplaceFile(filepath.Join(n.config.Dir, divergedFile), []byte(reason)); err != nil {
			n.config.Logger.Error("could not record that this server must not start again with its data", "error", err)
		}
	})
	return err
}

// ObserveTerm returns an error if the server at address, which is in the given term, belongs to a later Era than the
// Node's log.
func (n *Node) ObserveTerm(address string, term uint64) error {
	// A new server takes its leader's term before its first entry, so the log must be read before the term.
	hasLog := n.raft.LastIndex() > 0
	if hasLog && Era(term) > Era(n.raft.CurrentTerm()) {
		return fmt.Errorf("the data at %s date from before a recovery of the server at %s", n.config.Stream.Addr(), address)
	}
	return nil
}

// errEarlierEra refuses the request of a server from before a recovery.
var errEarlierEra = errors.New("the sender's data date from before a recovery of the cluster")

// claims is what a request says about its sender.
type claims struct {
	term    uint64    // 0 if the request has none
	entries []EntryID // entries of the sender's log, if the sender is a leader
}

func claimsOf(rpc raft.RPC) claims {
	switch r := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		entries := []EntryID{{r.PrevLogEntry, r.PrevLogTerm}}
		for _, e := range r.Entries {
			entries = append(entries, EntryID{e.Index, e.Term})
		}
		return claims{r.Term, entries}
	case *raft.InstallSnapshotRequest:
		return claims{r.Term, []EntryID{{r.LastLogIndex, r.LastLogTerm}}}
	case *raft.RequestVoteRequest:
		return claims{term: r.Term}
	case *raft.RequestPreVoteRequest:
		return claims{term: r.Term}
	}
	return claims{}
}

// errNeedsSnapshot means that the leader's entries do not continue this server's provisional state.
var errNeedsSnapshot = errors.New("this server needs the leader's snapshot")

// checkHistory returns an error if a request comes from another history than this server's. If that is the history
// of its own leader, the Node fails.
func (n *Node) checkHistory(rpc raft.RPC) error {
	sender := string(headerOf(rpc).Addr)
	claimed := claimsOf(rpc)
	if err := n.ObserveTerm(sender, claimed.term); err != nil {
		return err
	}
	applied := n.state.lastEntry() // before the term, so that this entry was committed in that term or earlier
	term := n.raft.CurrentTerm()
	switch {
	case claimed.term == 0:
		return nil
	case Era(claimed.term) < Era(term):
		return errEarlierEra
	case claimed.term < term:
		return nil // a deposed leader may lack committed entries, and raft rejects its request
	}
	for _, e := range claimed.entries {
		if !applied.contradicts(e) {
			continue
		}
		if !n.isProvisional(applied) {
			return n.diverge(fmt.Sprintf("it has applied entry %d of term %d, but the leader at %s has entry %d of term %d",
				applied.Index, applied.Term, sender, e.Index, e.Term))
		}
		if _, isSnapshot := rpc.Command.(*raft.InstallSnapshotRequest); !isSnapshot {
			return errNeedsSnapshot
		}
	}
	return nil
}

// contradicts reports whether no log can have both entries. The terms in a log never fall, so entry 7 of term 3
// contradicts entry 9 of term 2.
func (id EntryID) contradicts(other EntryID) bool {
	switch {
	case other.Index < id.Index:
		return other.Term > id.Term
	case other.Index > id.Index:
		return other.Term < id.Term
	}
	return other.Term != id.Term
}

// isProvisional reports whether this server has only the snapshot of a recovery, which ends with the entry applied.
//
// If several servers are recovered together, each commits its own log, and the one with the longest log may lose the
// election. None of them has stored an entry of the new era yet, so each can exchange its snapshot for the leader's.
func (n *Node) isProvisional(applied EntryID) bool {
	last, err := n.log.LastIndex()
	return err == nil && last == 0 && Era(applied.Term) < Era(n.raft.CurrentTerm())
}

// AwaitsRecovery reports whether this server has been recovered, and has had no leader since.
func (n *Node) AwaitsRecovery() bool { return n.isProvisional(n.state.lastEntry()) }

// appliedLog is a log that refuses to drop an applied entry that no snapshot covers. checkHistory
// normally stops the server earlier, but it does not know the entries that raft has queued for the state machine.
type appliedLog struct {
	*logCache
	node *Node
}

// DeleteRange implements raft.LogStore.
func (l appliedLog) DeleteRange(first, last uint64) error {
	n := l.node
	if !n.log.running.Load() {
		return errStarting
	}
	applied := max(n.state.index.Load(), n.raft.AppliedIndex()) // after a start, raft's index is the lower one
	if first <= applied && applied <= last && applied > n.lastSnapshot() {
		return n.diverge(fmt.Sprintf("it has applied its log up to entry %d, but the leader replaces entry %d", applied, first))
	}
	return l.logCache.DeleteRange(first, last)
}
