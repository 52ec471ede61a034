about: >
  The disk of a random server is full, then that of the leader; this repeats every 25 s.
topics: [disks]
duration: 70s
agent: {raft_snapshot_threshold: 200, raft_trailing_logs: 50}
faults:
  - {kind: disk-full, target: random, at: 6s, every: 25s, for: 8s}
  - {kind: disk-full, target: leader, at: 18s, every: 25s, for: 8s}
