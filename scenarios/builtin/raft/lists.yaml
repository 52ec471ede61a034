about: >
  Clients write and list keys while the leader and links fail. Each list must match the reference
  model. Throttled links delay and drop replication traffic.
topics: [raft]
topology: {servers: 5, clients: 2}
workload: {rate: 5, listers: 4}
duration: 70s
faults:
  - {kind: throttle, target: leader, bandwidth: 50000, at: 8s, every: 22s, for: 10s, jitter: 4s}
  - {kind: kill, target: leader, at: 15s, every: 25s, for: 6s, jitter: 5s}
  - {kind: partition, shape: halves, at: 22s, every: 25s, for: 8s, jitter: 5s}
