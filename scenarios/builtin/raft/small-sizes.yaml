about: >
  The log's segments, raft's messages and the leader's backlog hold only a few entries each, while
  leaders are cut off and servers lose power. Writes must continue, and none may be lost.
topics: [raft, disks]
topology: {servers: 3, clients: 6}
agent:
  raft_snapshot_threshold: 100
  raft_trailing_logs: 80
  sizes: {segment_size_mb: 0.002, raft_message_entries: 8, raft_message_size: 256, raft_cache_size: 512, raft_backlog_size: 10000}
workload: {rate: 30, mix: {get: 20, put: 70, cas: 10}}
duration: 50s
faults:
  - {kind: power, target: all, at: 6s, for: 1s}
  - {kind: partition, shape: isolate, target: leader, at: 12s, every: 6s, for: 3s}
