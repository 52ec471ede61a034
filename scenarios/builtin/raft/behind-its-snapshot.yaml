about: >
  A server is killed after it has stored the leader's snapshot, but before it has replaced its old log.
  After the restart it must continue from the snapshot, and not append to the old log, which would leave
  a gap.
topics: [raft]
topology: {servers: 3, clients: 3}
agent: {raft_snapshot_threshold: 400, raft_trailing_logs: 20}
# The leader must take one snapshot during the partition, and no second one, which would repair s2.
# The short timeout keeps clients from waiting for s2 instead of writing.
workload: {rate: 40, timeout: 500ms, mix: {get: 20, put: 60, cas: 15, delete: 5}}
duration: 26s
faults:
  - {kind: partition, shape: isolate, target: s2, at: 3s, for: 18s, jitter: 1s}
  - {kind: kill, target: here, on: snapshot-renamed, of: s2, for: 500ms}
recovery: {converge: 30s}
