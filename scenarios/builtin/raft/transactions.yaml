about: >
  Clients transfer money between accounts with transactions during crashes, partitions and
  snapshots. Each transaction is executed completely or not at all, in a serial order, and the total
  amount stays the same.
topics: [raft]
agent: {raft_snapshot_threshold: 300, raft_trailing_logs: 50}
workload: {rate: 5, bank_clients: 8, timeout: 3s}
duration: 90s
faults:
  - {kind: kill, target: leader, at: 10s, every: 25s, for: 5s, jitter: 6s}
  - {kind: partition, shape: halves, at: 15s, every: 30s, for: 8s, jitter: 6s}
  - {kind: partition, shape: isolate, target: leader, at: 22s, every: 25s, for: 7s, jitter: 6s}
  - {kind: pause, target: leader, at: 18s, every: 28s, for: 4s, jitter: 6s}
  - {kind: reset, target: random, at: 5s, every: 7s, jitter: 3s}
