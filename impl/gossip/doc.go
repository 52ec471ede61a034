// Package gossip manages the membership of a cluster: a serf pool (SWIM failure detection with
// Lifeguard, on hashicorp/memberlist).
//
// A Pool reports that its members changed, but not how: its user reads Members and acts on the
// current state, so notifications can be coalesced.
//
// The pool reconnects automatically after an outage of all agents, and after agents have restarted in
// separate groups; see rejoin.go. readmit.go makes a restart known quickly in a large pool, and recall.go brings members
// back after a partition. leave.go makes a leave, and the return after it, known at once. remove.go removes members at an
// operator's request, and restore.go keeps those that return meanwhile. spread.go keeps events moving while the failure
// detector fills memberlist's packets, and past_events.go keeps them from arriving again after a restart.
//
// Below it are position, the network coordinates, and keyring, the keys that encrypt gossip.
//
// # What the pool assumes about serf and memberlist
//
// The pool writes and reads messages that the libraries do not export, so no compiler notices if they change.
// assumptions_test.go fails for any new version of either library, until somebody has compared its source with this list
// and with the workarounds in docs/internals/upstream-bugs.md.
//
// A message is a byte for its type, and then a struct in msgpack, as a map by the names of its fields. A decoder skips an
// unknown field, and leaves a missing one zero. So each copy has only the fields that the pool needs:
//
//	copy              type                    original
//	                                          in memberlist's net.go:
//	pingMessage       pingType, ackType         ping, ackResp
//	aliveMessage      aliveType                 alive
//	deadMessage       deadType                  dead
//	listHeader        listType                  pushPullHeader
//	listEntry                                   pushNodeState
//	compressed        compressedType            compress
//	                                          in serf's messages.go:
//	leaveMessage      serfLeaveType             messageLeave
//	directQuery       serfQueryType             messageQuery
//	statusTimes       serfPushPullType          messagePushPull
//	exchangedEvents   serfPushPullType          messagePushPull, with userEvents
//
// Packets and streams (spread.go, tcpping.go, label.go, encryption.go) assume:
//   - They have the layouts that spread.go and tcpping.go show. In a packet, userType precedes each of serf's messages.
//   - Every member encrypts with encryptionVersion. Version 0 belongs to memberlist's protocol 1, which serf does not use.
//   - A label precedes all else. While memberlist's own Label is empty, it is no part of the authenticated data.
//   - memberlist reads one message from a connection, responds, and closes it. It does not respond to a ping for another name.
//   - A compressed message holds LZW with literals of 8 bits, the least significant bit first.
//
// Exchanges of member lists (survey.go, invite.go, verify_join.go) assume:
//   - The entries follow the header, and serf's state follows them. That state may be absent.
//   - memberlist responds with all its entries, its own included, before it merges those that it has received. An empty list
//     changes nothing.
//   - A list with Join reaches NotifyMerge with its dead entries, if their protocol versions fit. memberlist then ignores a
//     dead entry with an unknown name.
//
// A direct leave (leave.go) assumes:
//   - serf enters SerfLeaving before it takes the Lamport time of its leave. Until then it refutes a leave of its own name.
//   - A member applies and gossips a leaveMessage only if its time is later than that of the sender's status.
//   - A deadMessage whose From equals its Node means "left". It counts unless its incarnation number is lower than the known
//     one, and a second one changes nothing.
//   - After its leave, memberlist still responds with its list, which has its own entry as left, with the number of the leave.
//
// Announcements (readmit.go, recall.go, cluster.go) assume:
//   - The incarnation number starts at 1. An aliveMessage from a known address counts only with a higher number than the known
//     one, and is then gossiped, whoever has sent it.
//   - If a list has the receiver as suspect, with at least its current number, it refutes that with a higher one. It has done so
//     when it closes the connection.
//   - UpdateNode raises the number and queues its broadcast before it waits. It takes the tags from the serf.Config that was
//     given to serf.Create.
//   - memberlist adds queued broadcasts to a Ping, but none to a message of SendToAddress.
//   - serf delivers a query with queryNoBroadcast and no filters, and neither gossips nor acknowledges it. It drops one whose
//     time and ID it has seen, or whose time is older than its buffer of queries.
//   - Stats has serf's clocks as member_time and query_time. They start at 1, and hold the next time (lamport.go).
//
// Restoring a member (restore.go) assumes:
//   - serf erases a pruned member even if it is alive again, reports it alone in an EventMemberReap, and tells memberlist nothing.
//   - serf.Create leaves its delegates in the memberlist.Config, and anybody may call them.
//   - MergeRemoteState takes each entry of StatusLTimes for a join, and broadcasts nothing. It keeps the time of an unknown
//     member for the next NotifyJoin.
//
// Events (spread.go, create.go, past_events.go) assume:
//   - GetBroadcasts counts each result as a transmission, whoever calls it. It returns joins and leaves first, then queries, and
//     then events. serf reports a received event before it queues it.
//   - memberlist reads Config.Delegate anew for each use. Once it has been created, it uses it only for a message or for another
//     member, and gets all messages from PacketCh and StreamCh.
//   - serf's state in an exchange has all events of its buffer, and serf does not report those that a join ignores.
//
// Tags and coordinates (tagcodec.go, admission.go, ping.go) assume:
//   - A member's Meta is tagMagicByte and a map of strings in msgpack. memberlist replaces that slice, but never modifies it.
//   - The payload of an ack is pingVersion and a coordinate in msgpack.
//   - serf.Create keeps the delegates Ping, Alive and Merge of the memberlist.Config, if its own coordinates are off and it has
//     no Merge delegate itself.
//
// This part may import the parts of impl from rpc to base, in the order of ARCHITECTURE.md.
package gossip
