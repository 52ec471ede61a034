about: >
  The servers' disks stall in turn, sometimes just before a follower takes a snapshot. If a later snapshot
  from the leader has arrived when the disk resumes, both are written at the same time.
topics: [disks, raft]
topology: {servers: 3, clients: 5}
network: {latency: 15ms}
agent: {raft_snapshot_threshold: 10, raft_trailing_logs: 5}
disk: {sync: 4ms}
workload: {rate: 50, keys: 4, mix: {get: 20, put: 80}}
duration: 90s
faults:
  - {kind: disk-stall, target: s1, at: 6s, every: 39s, for: 12s}
  - {kind: disk-stall, target: s2, at: 19s, every: 39s, for: 12s}
  - {kind: disk-stall, target: s3, at: 32s, every: 39s, for: 12s}
