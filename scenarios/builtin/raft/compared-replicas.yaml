about: >
  The leader compares the servers' data every second, over TLS and under writes, while servers pause, restart and
  install snapshots. It must report no difference.
topics: [raft]
topology: {servers: 3, clients: 3}
agent: {raft_verify_interval: 1s, encryption: rotating, raft_snapshot_threshold: 60, raft_trailing_logs: 10}
network: {latency: 10ms}
workload: {rate: 30}
duration: 30s
strict: true # the run fails unless the leader compares
faults:
  - {kind: pause, target: follower, at: 8s, for: 3s}
  - {kind: kill, target: follower, at: 13s, for: 8s}
  - {kind: pause, target: leader, at: 24s, for: 3s}
