about: >
  Clients watch keys with blocking queries during crashes, partitions and snapshots. A query in the
  default consistency mode must wake up after an acknowledged write to its key, and every watcher
  must see the last value. Many writes come in pairs, so that the second one can land between two
  queries of a watcher.
topics: [raft]
agent: {raft_snapshot_threshold: 100, raft_trailing_logs: 20}
workload: {rate: 20, twice: 0.5, keys: 20, watchers: 12, mix: {get: 40, put: 40, cas: 10, delete: 10}}
duration: 120s
faults:
  - {kind: kill, target: leader, at: 10s, every: 18s, for: 5s, jitter: 6s}
  - {kind: partition, shape: isolate, target: random, at: 14s, every: 20s, for: 8s, jitter: 6s}
  - {kind: restart, target: random, at: 25s, every: 30s, for: 2s, jitter: 5s}
  - {kind: reset, target: random, at: 5s, every: 7s, jitter: 3s}
