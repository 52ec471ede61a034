about: >
  The same faults as in stale-lease.yaml, but with consistent reads. A leader that is cut off must not
  serve these reads, because it first has to confirm its leadership with a majority.
topics: [clocks, raft]
clocks: {rates: [1.0, 1.25]}
topology: {servers: 5, clients: 10}
agent: {lease_reads: true}
workload: {rate: 150, keys: 1, reads: consistent, mix: {get: 97, put: 3}, stick: true, timeout: 400ms}
duration: 80s
faults:
  - {kind: clock-drift, target: leader, rate: 0.15, at: 4900ms, every: 10s, for: 5100ms}
  - {kind: partition, shape: isolate, target: leader, at: 5s, every: 10s, for: 5s}
