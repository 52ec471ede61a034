about: >
  Clients watch a prefix with blocking queries while servers restore raft snapshots. Between a client's consecutive
  successful reads (consistent ones, or stale ones from one server process), the index must not decrease, and the same
  index must have the same result. In the end every watcher must have seen the final state.
topics: [raft]
agent: {raft_snapshot_threshold: 60, raft_trailing_logs: 10}
workload: {rate: 40, keys: 20, watchers: 4, prefix_watchers: 10, mix: {get: 20, put: 40, cas: 10, delete: 30}}
duration: 90s
faults:
  - {kind: partition, shape: isolate, target: random, at: 8s, every: 14s, for: 10s, jitter: 4s}
  - {kind: kill, target: random, at: 15s, every: 25s, for: 9s, jitter: 6s}
  - {kind: pause, target: random, at: 20s, every: 22s, for: 9s, jitter: 6s}
  - {kind: partition, shape: isolate, target: leader, at: 30s, every: 35s, for: 8s, jitter: 6s}
