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
// leader when it returns. After the loss of a leader, the followers ask for pre-votes in turn (succession.go).
//
// # The transport
//
// A request from raft passes through these layers, from the first to the last:
//
//	promptTransport         announces commits, waits for a follower that is down, splits large requests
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
// waits for the next bytes of a snapshot for at most snapshotSilence.
//
// The layers assume more about raft than its interfaces promise. assumptions_test.go tests each assumption against
// raft alone, and fails for any new version of raft until somebody has reviewed the workarounds in
// docs/upstream-bugs.md.
//
// promptTransport (prompt.go, pacing.go) assumes:
//   - A heartbeat is an AppendEntries request with neither entries nor a previous entry. It has a goroutine of its own,
//     so it continues while another request to the same follower blocks.
//   - A follower takes the commit index from a request without entries.
//   - raft backs off from a follower by the number of failed calls, however long each took.
//   - raft reads a follower's new position from its request after the call, so the call may shorten the request.
//   - With MaxRPCsInFlight set to 1 there is no pipeline, which would bypass the first three layers.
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
// envelopeTransport (envelope.go) assumes:
//   - raft refuses a request with an unknown protocol version.
//
// pacedStream (pacing.go) assumes:
//   - raft.NetworkTransport calls SetDeadline once for each request, before it writes the request.
package consensus
