about: >
  Fuzzers send random API requests, and a reference model checks each response. At first only clocks
  fail, so that all timing guarantees apply; then servers restart from snapshots, lag so far that they
  need the leader's snapshot, and lose their leadership.
topics: [clocks, raft]
topology: {servers: 3, agents: 1, clients: 1}
agent: {raft_snapshot_threshold: 60, raft_trailing_logs: 40}
workload: {rate: 2, keys: 1, fuzzers: 3, tenants: 1}
duration: 160s
faults:
  - {kind: clock-jump, target: leader, at: 25s, by: 4s}
  - {kind: clock-jump, target: leader, at: 45s, by: -4s}
  - {kind: clock-drift, target: leader, at: 55s, for: 15s, rate: 1.03}
  - {kind: kill, target: all, at: 90s, every: 30s, for: 200ms, jitter: 4s}
  - {kind: partition, shape: isolate, target: leader, at: 100s, every: 30s, for: 8s, jitter: 3s}
  - {kind: pause, target: leader, at: 112s, every: 30s, for: 6s, jitter: 2s}
