about: >
  Bits flip on the disks of servers that also lose power. A server that refuses to start from its
  damaged disk gets an empty one.
topics: [disks]
seed: 2
agent: {raft_snapshot_threshold: 300, raft_trailing_logs: 100}
workload: {rate: 60}
disk: {sync: 8ms}
duration: 60s
faults:
  - {kind: bit-rot, target: random, size: 20, at: 8s, every: 20s, for: 6s}
  - {kind: disk-error, target: s1, rate: 0.9, at: 5s, every: 10s, for: 9s}
  - {kind: power, target: random, at: 5s, every: 6s, for: 2s}
