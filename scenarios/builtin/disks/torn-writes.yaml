about: >
  Power failures of one server, a majority or all servers lose part of the unsynced data, while
  syncs are slow. No acknowledged write may be lost.
topics: [disks]
disk: {sync: 8ms}
agent: {raft_snapshot_threshold: 150, raft_trailing_logs: 40}
workload: {rate: 80, keys: 4, mix: {get: 30, put: 50, cas: 15, delete: 5}}
duration: 80s
faults:
  - {kind: power, target: majority, at: 6s, every: 9s, for: 1500ms, jitter: 4s}
  - {kind: power, target: all, at: 11s, every: 17s, for: 2s, jitter: 5s}
  - {kind: power, target: leader, at: 8s, every: 13s, for: 4s, jitter: 4s}
  - {kind: partition, shape: isolate, target: random, at: 5s, every: 10s, for: 5s, jitter: 3s}
