about: >
  Default reads with lease_reads while the leader is cut off. They may be stale, but by at most two
  seconds: the leader must notice that it has lost its majority.
topics: [network, raft]
topology: {servers: 5, clients: 8}
agent: {lease_reads: true}
workload: {rate: 150, keys: 2, reads: default, mix: {get: 85, put: 15}, stick: true, timeout: 600ms}
duration: 80s
faults:
  - {kind: partition, shape: isolate, target: leader, at: 5s, every: 13s, for: 8s, jitter: 2s}
checks: {linearizable: either, behind: 2s}
