about: >
  Disks refuse writes, turn read-only, and fail reads while their server starts. Each server must stop without
  acknowledging what it has not stored, and must be able to lead afterwards.
topics: [disks]
topology: {servers: 3, clients: 3}
agent: {raft_snapshot_threshold: 60, raft_trailing_logs: 20}
workload: {rate: 15, keys: 3, value_size: 2000}
duration: 36s
recovery: {each_leads: true}
faults:
  - {kind: disk-error, target: majority, operation: write, file: "*.wal", rate: 1, at: 6s, for: 1s}
  - {kind: kill, target: all, at: 8s, for: 500ms} # the servers read their logs again
  - {kind: disk-read-only, target: leader, at: 16s, for: 3s}
  - {kind: disk-error, target: s2, operation: read, rate: 0.2, at: 26s, for: 5s}
  - {kind: power, target: s2, at: 26500ms, for: 500ms}
