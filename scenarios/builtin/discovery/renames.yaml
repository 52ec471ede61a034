about: >
  Nodes in the catalog are renamed while leaders are killed and servers cut off. They keep their services,
  leave nothing under the old name, and cannot take the name of an agent that seems alive.
  Some names differ only in case.
topics: [discovery]
topology: {servers: 3, agents: 2, clients: 1}
workload: {rate: 5, renamers: 4}
agent: {raft_snapshot_threshold: 60, raft_trailing_logs: 10}
duration: 70s
faults:
  - {kind: kill, target: leader, at: 15s, every: 22s, for: 5s, jitter: 4s}
  - {kind: partition, shape: isolate, target: random, at: 8s, every: 20s, for: 6s, jitter: 4s}
