// Package consensus runs hashicorp/raft. The replicated log is stored in raft-wal segments,
// with the snapshots in files beside it.
//
// A Node is one member of the raft group. Raft's guarantees (Ongaro, Ousterhout: In Search
// of an Understandable Consensus Algorithm, 2014) rest on three rules here. A log entry, a vote and
// a term are durable before the server acknowledges them (meta.go, segments.go). A snapshot is durable
// and complete before the entries that it covers are dropped (snapshots.go). A server that fails to write
// an entry, a vote or a term stops taking part in the group.
//
// A recovery (recover.go) breaks these guarantees on purpose, since it may drop committed entries. A server that has
// such entries is kept out (history.go).
//
// Pre-vote (Ongaro's thesis, section 9.6) is on, so a server that was cut off does not depose the
// leader when it returns. After the loss of a leader, the followers ask for pre-votes in turn (succession.go). They
// wait for the timeout if the leader is silent, but not if it is gone (vacancy.go), or if they have deposed it (shun.go). An
// only voter does not wait for it after a restart, unless there is a sign of other voters (resume.go).
//
// # Storage
//
// stored.go opens and checks what is on disk. The server's ID belongs to its log, so a server that has lost its log
// returns as a new one (identity.go). A clean stop records the end of the log, by which the next start notices missing
// entries (end.go). A note of the last applied entry lets a restarted server replay its log without a leader
// (committed.go). After a failed write, guard.go refuses all others; if the disk was only full, the Node can be opened
// again (space.go).
//
// # Applying commands
//
// backlog.go limits the commands that wait for their commit, and waves.go passes them to raft in groups. state.go applies
// the committed entries, and knows the last one. catchup.go lets a follower apply an entry before its leader announces the
// commit. recording.go keeps the state after each of a run of entries, so that servers can be compared at one index.
//
// # Why an early election is safe
//
// The evidence that a leader is gone may be false: a firewall can refuse connections to a leader that runs. Writes and
// confirmed reads depend on no timing at all. The reads that package server leaves to the lease (blocking queries, and default
// reads with performance.lease_reads), and the age that a leader reports, depend on one rule:
//
//	A server votes no sooner than vacancyAge after the arrival of a leader's last message.
//
// A leader serves such reads without a confirmation only for ReadLease after it has sent messages to which a majority
// responded. Its successor needs the vote of one of that majority. The message arrived there after it was sent, so the vote
// comes after the lease, unless the voter's clock runs at 1.5 times the leader's rate. Neither time grows with the
// multiplier, so servers may have different ones. The rule holds in each case:
//   - One goroutine passes all messages to raft, and decides there on each early vote, including this server's own. So a
//     leader that returns between the pre-vote and the vote ends the vacancy at each server that it reaches.
//   - A voter that shuns its leader responds to no message of it, so those renew no lease, and count as lost.
//   - Without a vacancy, raft refuses its vote until the timeout, which is longer.
//   - A server that restarts has forgotten its leader, and so holds back its vote for vacancyAge.
//   - A leader before release 0.7.0 has no read lease. Its messages show that, and its followers never elect early.
//
// There are two exceptions, with or without an early election. A transfer elects at once, so the caller must not rely on the
// lease during one; a request for it that arrives in a later term is refused (handover.go). And a voter before release 0.7.0
// that restarts within the lease does not hold back its vote.
//
// A lock with the default lock-delay does not depend on the time of an election: see package cutoff. For a semaphore, or a
// lock with a shorter delay, the timeout is a part of the time in which a holder at the old leader can notice its loss. So
// locks depend on a second rule, which the caller must keep:
//
//	Until Node.SkippedTimeout is 0, a leader takes no lock from its holder, and does not begin its duties.
//
// An early election moves the timeout behind the vote (skipped.go). A voter deducts from it less than the silence that it has
// already waited, so it ends more than a whole timeout after the arrival of the leader's last message. The winner adopts the
// latest end among its voters, and one of them belongs to the last majority that confirmed the old leader. So a holder's session
// ends no sooner than the voters' timeouts would have allowed an election.
//
// A server before release 0.7.0 would not keep the rule, so there is no early election while one is a voter. The
// timeout is not on disk: a voter that restarts forgets it, as it forgets a silent leader.
//
// Locks are advisory. A client that releases one in the holder's name, or edits a semaphore's list of holders, counts as the
// holder. Such a write passes the lock on without a lock-delay, and so is unsafe for a working holder with any timing.
//
// # Why a leader may send entries during its sync
//
// A leader sends new entries while it stores them (ahead.go; Ongaro's thesis, section 10.2.1). raft does not know that: it
// makes its request after the sync, and only then receives the response. To raft, the follower was merely fast. So raft counts no
// copy of an entry before its own is durable, and no command is acknowledged, applied or announced as committed before a majority
// has it on disk, the leader included. The request is one that raft could have made, so followers of all releases accept it.
//
// If the leader's write fails, or its power, a follower has an entry that the leader never stored. That is like any uncommitted
// entry of a former leader: the next leader commits or replaces it.
//   - Its index and term still name only one entry. The leader steps down after a failed write, and after a restart it needs a
//     later term to lead. Even an only voter does, so its standby's entry conflicts with the next one, and is replaced.
//   - No server has applied the entry, so replacing it is no contradiction for history.go.
//   - Its caller gets ErrUnknownOutcome, or no response.
//
// A kept response confirms nothing later than its request: serialTransport records the time of sending for reads and leases
// (contact.go). raft's own lease and VerifyLeader see the time of collection, and no read rests on them. Nor does a long stall
// keep a leader in office: raft sends empty requests meanwhile, and collects the response only after the last one has ended.
//
// # The transport
//
// A request from raft passes through these layers, from the first to the last:
//
//	promptTransport         sends entries ahead, announces commits, waits for a follower that is down, splits large requests
//	serialTransport         adds freshness promises, checks who responds, repeats requests for votes
//	envelopeTransport       names the cluster and the recipient
//	raft.NetworkTransport   encodes the request, and pools the connections
//	pacedStream             moves a connection's deadline as the request is written
//
// A request from another server goes from raft.NetworkTransport to serialTransport.forward, which refuses it or
// passes it to raft.
//
// Every call has a bound. A dial, each 64 KiB of a request and the response have ioTimeout each, plus the time that
// the bytes need on a slow link (pacing.go). promptTransport waits for a follower for at most maxFollowerWait. raft
// waits for the next bytes of a snapshot for at most snapshotSilence (transfer.go).
//
// The layers assume more about raft than its interfaces promise. assumptions_test.go tests each assumption against
// raft alone, and fails for any new version of raft until somebody has reviewed the workarounds in
// docs/internals/upstream-bugs.md.
//
// promptTransport (prompt.go, pacing.go) assumes:
//   - A heartbeat is an AppendEntries request with neither entries nor a previous entry. It has a goroutine of its own,
//     so it continues while another request to the same follower blocks.
//   - A follower takes the commit index from a request without entries.
//   - raft backs off from a follower by the number of failed calls, however long each took.
//   - raft reads a follower's new position from its request after the call, so the call may shorten the request.
//   - With MaxRPCsInFlight set to 1 there is no pipeline, which would bypass the first three layers.
//
// Sending ahead (ahead.go) assumes:
//   - Until StoreLogs has returned, raft neither requests the replication of its entries nor commits them. It goes on sending
//     requests without entries.
//   - If StoreLogs fails, the leader steps down, and the command's caller gets that error.
//   - After a restart, even an only voter writes its next entry in a later term.
//   - State, CurrentTerm, CommitIndex and GetConfiguration do not wait for the main goroutine, which calls StoreLogs.
//   - Apart from heartbeats, raft has one request under way to a follower. Its next entries follow the last accepted one.
//   - A follower accepts entries that it already has, and keeps later ones after a request without entries.
//
// serialTransport (transport.go, received.go, contact.go, history.go) assumes:
//   - Without a heartbeat handler, raft handles heartbeats like other requests.
//   - raft ignores a request's field Leader if the header has an address.
//   - A follower does not compare a previous entry with index 0.
//   - Stats reports the index of the newest snapshot.
//   - After it has installed a snapshot, raft still takes the end of the dropped log for its last entry, as Stats shows.
//   - If reading a snapshot fails, raft keeps its log and responds with that error. Otherwise it installs the snapshot,
//     even one that ends before its own.
//   - A leader that has dropped its first entry sends its snapshot to a follower that reports an empty log.
//   - A response reaches the caller together with an error, and names the server that sent it.
//
// The succession of a leader (succession.go) assumes:
//   - When its HeartbeatTimeout is lowered, a follower checks its last contact at once, against the new timeout.
//   - A follower refuses pre-votes until it has made that check, and a candidate grants them.
//   - A refusal because the voter has a leader carries the voter's term; one because of the log, the candidate's.
//   - A candidate sends its requests for pre-votes on goroutines of their own, and takes an empty response for a refusal.
//   - An observer's filter sees each change of the leader.
//
// Elections before the timeout (vacancy.go, probe.go, skipped.go, resume.go) assume:
//   - TimeoutNow makes a follower ask for votes at once, without pre-votes, and with the flag LeadershipTransfer.
//   - If it loses, it stays a candidate, takes the winner for its leader, and does not forget that leader by itself.
//   - A follower with a leader refuses a vote without that flag, and keeps its term. With the flag it compares the logs.
//   - A follower with a leader compares the logs for a pre-vote that has the leader's address, and keeps its leader.
//   - A voter leaves the field Peers of its response empty, and a candidate ignores it.
//   - raft refuses a pre-vote for term 0, with its own term.
//   - Stats reports the index and the term of the last entry.
//
// A transfer of leadership (handover.go) assumes:
//   - The first transfer of a term ends by its timeout, even if replication to its target hangs.
//   - So does any transfer to a follower that has acknowledged the last entry.
//
// A leader's removal of itself (members.go) assumes:
//   - A barrier fails without a majority, and leaves the server a voter that stands for election.
//   - raft may refuse entries for a moment after it has reported a failed transfer, and then accepts them again.
//
// envelopeTransport (envelope.go) assumes:
//   - raft refuses a request with an unknown protocol version.
//
// pacedStream (pacing.go) assumes:
//   - raft.NetworkTransport calls SetDeadline once for each request, before it writes the request.
//
// This part may import the parts of impl from gossip to base, in the order of ARCHITECTURE.md.
package consensus
