about: >
  A follower has an entry that its leader has not stored, and then the leader loses power, fails to sync, fills its disk
  or stalls. No acknowledged write may be lost, and a write that has failed at the leader may still take effect.
topics: [disks, raft]
topology: {servers: 3, clients: 3}
agent: {sizes: {segment_size_mb: 0.002}}   # a full disk fails the next segment
disk: {sync: 2ms}
workload: {rate: 20, keys: 3, mix: {get: 40, put: 45, cas: 15}, contenders: 2, lock_delay: 1s}
duration: 62s
faults:
  # One follower is cut off, so a majority may lack the entry when all have restarted.
  - {kind: disk-slow, target: leader, by: 300ms, at: 8s, for: 4s}
  - {kind: partition, shape: isolate, target: follower, at: 8s, for: 3s}
  - {kind: power, target: all, on: log-synced, of: follower, at: 9s, for: 2s}
  - {kind: disk-stall, target: leader, at: 18s, for: 2s}
  - {kind: power, target: leader, at: 19s, for: 2s}
  - {kind: disk-error, target: leader, rate: 1, file: '*.wal', at: 27s, for: 1s}
  - {kind: disk-full, target: leader, at: 35s, for: 3s}
  # This stall is long enough for a successor, which commits the entry.
  - {kind: disk-stall, target: leader, at: 44s, for: 15s}
seeds: 3
