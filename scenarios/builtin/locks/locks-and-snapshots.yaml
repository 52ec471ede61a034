about: >
  Clients contend for a lock while an operator destroys its holders' sessions, and all servers restart from
  snapshots. No client gets the lock during a lock-delay, and no two clients get the same fencing token.
topics: [locks]
agent: {raft_snapshot_threshold: 20, raft_trailing_logs: 5}
topology: {servers: 3, clients: 2}
workload: {rate: 10, keys: 2, contenders: 4, lock_delay: 30s}
duration: 200s
faults:
  - {kind: expel, at: 12s, every: 45s, jitter: 4s}
  - {kind: kill, target: all, at: 24s, every: 45s, for: 100ms, jitter: 4s}
  - {kind: kill, target: random, at: 16s, every: 19s, for: 2s, jitter: 8s}
