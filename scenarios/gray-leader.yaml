about: >
  A documented limit, which the check progress must notice. The leader's links drop large packets, and a stall of its disk
  makes one batch of entries large. Its heartbeats still arrive, so it keeps leading, and no write succeeds.
topics: [network, raft]
topology: {servers: 3, clients: 3}
workload: {rate: 20}
duration: 25s
faults:
  - {kind: gray, target: leader, size: 1400, at: 5s}
  - {kind: disk-stall, target: leader, at: 6s, for: 3s}
checks: {progress: violated}
