about: >
  One server is isolated for longer than its election timeout, and another one is down for a long time.
  When they return they must not disturb the leader.
topics: [network, raft]
topology: {servers: 5, clients: 3}
workload: {rate: 30}
duration: 110s
faults:
  - {kind: partition, shape: isolate, target: s2, at: 8s, every: 24s, for: 12s, jitter: 3s}
  - {kind: kill, target: s4, at: 20s, every: 50s, for: 30s}
checks: {stable_leader: holds}
