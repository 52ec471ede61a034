about: >
  The leader's links drop large packets but let its heartbeats through, and a stall of its disk makes one batch of
  entries large. No write succeeds until its followers depose it.
topics: [network, raft]
topology: {servers: 3, clients: 3}
workload: {rate: 20}
duration: 25s
faults:
  - {kind: gray, target: leader, size: 1400, at: 5s}
  - {kind: disk-stall, target: leader, at: 6s, for: 3s}
