package faults

import (
	"slices"

	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// Triggers lists the events of an agent that can trigger a fault. They are found
// in the log lines of raft, serf, memberlist and the agent, and in disk operations.
func Triggers() []nemesis.Trigger {
	return slices.Concat(electionTriggers(), raftLogTriggers(), snapshotTriggers(), gossipAndAgentTriggers(),
		[]nemesis.Trigger{nemesis.ActionTrigger()})
}

func logLine(name, about, text string) nemesis.Trigger {
	return nemesis.Trigger{Name: name, About: about, Event: nemesis.EventMatch{Kind: trace.Log, Text: text}}
}

func debugLine(name, about, text string) nemesis.Trigger {
	t := logLine(name, about, text)
	t.Event.Debug = true
	return t
}

// beforeDiskOp returns a trigger that fires just before a disk operation on a matching file.
func beforeDiskOp(name, about, op, file string) nemesis.Trigger {
	return nemesis.Trigger{Name: name, About: about, Disk: nemesis.DiskMatch{Op: op, File: file}}
}

// afterDiskOp returns a trigger that fires just after a disk operation on a matching file.
func afterDiskOp(name, about, op, file string) nemesis.Trigger {
	t := beforeDiskOp(name, about, op, file)
	t.Disk.After = true
	return t
}

// Regular expressions that capture the peer in a log line.
const (
	byID     = `(?P<peer>[0-9a-f-]{36})`
	byName   = `(?P<peer>[^\s.]+)(?: |$)` // excludes the WAN pool, whose names have a dot
	byVoter  = `\{Voter \S+ (?P<peer>[0-9.:]+)\}`
	byOrigin = `from=(?P<peer>[0-9.:]+)`
)

func electionTriggers() []nemesis.Trigger {
	// A vote counts as new only if its candidate differs from that of the previous vote.
	const term, vote = `"CurrentTerm": "([^"]*)"`, `"LastVoteCand": "([^"]*)"`
	onChange := func(t nemesis.Trigger, pattern, file string) nemesis.Trigger {
		t.Disk.Changed = pattern
		t.Disk.In = file
		return t
	}
	return []nemesis.Trigger{
		logLine("heartbeat-timeout", "misses the leader's heartbeats",
			`^WARN heartbeat timeout reached, starting election`),
		logLine("pre-vote-won", "wins a pre-vote and starts an election", `^INFO pre-vote successful`),
		logLine("pre-vote-refused", "rejects a pre-vote because it has a leader",
			`^WARN rejecting pre-vote request since we have a leader .*`+byOrigin),
		logLine("candidate", "becomes a candidate", `^INFO entering candidate state`),
		debugLine("vote-received", "receives a vote, possibly its own", `^DEBUG vote granted .*from=`+byID),
		logLine("elected", "becomes the leader", `^INFO entering leader state`),
		logLine("leader-ready", "learns from raft that it is the leader, before it starts its duties",
			`^INFO cluster leadership acquired`),
		logLine("quorum-lost", "is the leader, loses contact with a majority and steps down",
			`^WARN failed to contact quorum of nodes, stepping down`),
		logLine("deposed", "loses its leadership", `^INFO cluster leadership lost`),
		logLine("follower", "becomes a follower", `^INFO entering follower state`),
		debugLine("leadership-transfer", "starts to transfer its leadership", `^DEBUG starting leadership transfer`),
		logLine("bootstrapped", "creates the raft group", `^INFO bootstrapped the raft group`),
		onChange(beforeDiskOp("term-write", "is about to write a new term", "write", "meta.json.tmp"), term, ""),
		onChange(afterDiskOp("term-persisted", "has synced a new term", "syncdir", "wal"), term, "meta.json"),
		onChange(beforeDiskOp("vote-write", "is about to write a new vote", "write", "meta.json.tmp"), vote, ""),
		onChange(afterDiskOp("vote-written", "has written a new vote to a temporary file, without syncing it", "write",
			"meta.json.tmp"), vote, ""),
		onChange(afterDiskOp("vote-renamed", "has renamed the file with a new vote, without syncing the directory",
			"rename", "meta.json"), vote, ""),
		onChange(afterDiskOp("vote-persisted", "has synced a new vote, without sending it", "syncdir", "wal"), vote,
			"meta.json"),
	}
}

func raftLogTriggers() []nemesis.Trigger {
	return []nemesis.Trigger{
		beforeDiskOp("log-write", "is about to write to the raft log", "write", "*.wal"),
		afterDiskOp("log-written", "has written to the raft log, without syncing it", "write", "*.wal"),
		beforeDiskOp("log-sync", "is about to sync the raft log", "sync", "*.wal"),
		afterDiskOp("log-synced", "has synced the raft log, without acknowledging it", "sync", "*.wal"),
		afterDiskOp("segment-created", "has created a segment of the raft log", "create", "*.wal"),
		beforeDiskOp("segment-remove", "is about to remove a segment of the raft log", "remove", "*.wal"),
		logLine("log-conflict", "is the leader and finds that a follower's log conflicts or is behind",
			`^WARN appendEntries rejected, sending older logs .*`+byVoter),
		logLine("log-truncated", "deletes log entries that the leader does not have", `^WARN clearing log suffix`),
		logLine("log-compacting", "deletes log entries after taking or restoring a snapshot", `^INFO compacting logs`),
		logLine("log-replaced", "replaces its whole log with a snapshot", `^INFO removing all old logs from log store`),
	}
}

func snapshotTriggers() []nemesis.Trigger {
	return []nemesis.Trigger{
		logLine("snapshot-begins", "starts to take a snapshot", `^INFO starting snapshot up to`),
		beforeDiskOp("snapshot-write", "is about to write to a snapshot that it takes or receives", "write",
			"*.writing"),
		afterDiskOp("snapshot-written", "has synced a snapshot that it took or received, without renaming it", "sync",
			"*.writing"),
		afterDiskOp("snapshot-renamed", "has renamed a snapshot, without syncing the directory", "rename", "*.snap"),
		logLine("snapshot-taken", "has taken a snapshot", `^INFO snapshot complete up to`),
		beforeDiskOp("snapshot-remove", "is about to remove an old snapshot", "remove", "*.snap"),
		logLine("snapshot-sent", "is the leader and starts to send a snapshot",
			`^INFO installing snapshot on .*peer=`+byID),
		logLine("snapshot-received", "has received a snapshot from the leader, without restoring it",
			`^INFO copied to local snapshot`),
		logLine("snapshot-installed", "has restored the leader's snapshot", `^INFO Installed remote snapshot`),
		logLine("restored", "has restored a snapshot from its disk at startup", `^INFO restored from snapshot`),
	}
}

func gossipAndAgentTriggers() []nemesis.Trigger {
	return []nemesis.Trigger{
		logLine("member-joined", "learns that a member has joined", `^INFO serf: EventMemberJoin: `+byName),
		logLine("member-suspected", "gets no response from a member and suspects it",
			`^INFO memberlist: Suspect `+byName+`has failed`),
		logLine("member-failed", "declares or learns that a member has failed",
			`^INFO serf: EventMemberFailed: `+byName),
		logLine("member-left", "learns that a member has left", `^INFO serf: EventMemberLeave: `+byName),
		logLine("suspicion-refuted", "refutes a suspicion against itself",
			`^WARN memberlist: Refuting a suspect message \(from: (?P<peer>[^).]+)\)`),
		logLine("member-reconnect", "tries to reconnect to a failed member",
			`^INFO serf: attempting reconnect to `+byName),
		logLine("peer-added", "is the leader and starts to replicate to a server",
			`^INFO added peer, starting replication .*peer=`+byID),
		logLine("joined", "has joined the cluster", `^INFO Join cluster completed`),
		logLine("session-expires", "is the leader and invalidates an expired session", `^INFO session TTL expired`),
		logLine("check-changed", "detects a new status of a check", `^INFO check changed status`),
		afterDiskOp("peers-written", "has written the addresses of the members, without syncing the directory",
			"rename", "lan-peers.json"),
		beforeDiskOp("service-write", "is about to write a registered service to disk", "write", "/data/services/*"),
		afterDiskOp("service-written", "has renamed the file of a service, without syncing the directory", "rename",
			"/data/services/*"),
	}
}
