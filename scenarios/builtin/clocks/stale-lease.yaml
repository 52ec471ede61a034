about: >
  With lease_reads, default reads may be stale, as Consul documents for its own. A leader that is cut off serves them until its
  lease ends, while a new leader accepts writes. A fault slows the old leader's clock, which extends the lease.
  So the history is not linearizable, as expected.
topics: [clocks, raft]
clocks: {rates: [1.0, 1.25]}
topology: {servers: 5, clients: 10}
agent: {lease_reads: true}
workload: {rate: 150, keys: 1, reads: default, mix: {get: 97, put: 3}, stick: true, timeout: 400ms}
duration: 80s
faults:
  - {kind: clock-drift, target: leader, rate: 0.15, at: 4900ms, every: 10s, for: 5100ms}
  - {kind: partition, shape: isolate, target: leader, at: 5s, every: 10s, for: 5s}
checks: {linearizable: violated}
