about: >
  Tokens are created, changed and deleted while they are in use, first without faults and then while
  leaders are cut off and lose power. Every response must follow from a version of its token's rules
  that is recent enough for its consistency mode.
topics: [access]
topology: {servers: 3, agents: 1, clients: 1}
agent: {raft_snapshot_threshold: 100, raft_trailing_logs: 30}
disk: {sync: 5ms}
workload: {rate: 2, tenants: 3}
duration: 50s
faults:
  - {kind: partition, shape: isolate, target: leader, at: 22s, every: 14s, for: 6s, jitter: 2s}
  - {kind: power, target: leader, at: 31s, every: 14s, for: 3s, jitter: 2s}
