about: >
  The leader loses power between writing log entries and their fsync; servers lose power between the
  fsync and their acknowledgement. No acknowledged write may be lost.
topics: [disks, raft]
disk: {sync: 4ms}
workload: {rate: 80, keys: 4, mix: {get: 30, put: 50, cas: 15, delete: 5}}
duration: 70s
faults:
  - {kind: power, target: here, on: log-written, of: leader, at: 8s, nth: 20, for: 3s}
  - {kind: power, target: all, on: log-written, of: leader, at: 18s, nth: 10, for: 2s}
  - {kind: kill, target: here, on: log-sync, of: leader, at: 30s, nth: 5, times: 3, for: 3s}
  - {kind: power, target: here, on: log-synced, at: 42s, nth: 30, times: 2, for: 4s}
  - {kind: power, target: leader, on: log-synced, of: s2, at: 54s, nth: 3, for: 3s}
  - {kind: power, target: here, on: segment-created, at: 8s, times: 2, for: 2s}
seeds: 3
