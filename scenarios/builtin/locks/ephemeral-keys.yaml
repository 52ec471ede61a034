about: >
  Clients lock keys with sessions that are destroyed, expire or lose a check. The reference model
  checks that a key is released or deleted exactly when its session ends.
topics: [locks]
topology: {servers: 5, clients: 2}
workload: {rate: 5, keepers: 6}
duration: 120s
faults:
  - {kind: kill, target: leader, at: 10s, every: 30s, for: 6s, jitter: 5s}
  - {kind: partition, shape: halves, at: 20s, every: 25s, for: 8s, jitter: 5s}
  - {kind: partition, shape: ring, at: 60s, for: 25s}
