about: >
  The leader's clock is so slow that its lease outlasts the next election, and it is cut off from the
  other servers but not from the fuzzers. No consistent read of any kind may come from its old state.
topics: [clocks, raft]
topology: {servers: 3, clients: 1}
agent: {lease_reads: true}
workload: {rate: 2, keys: 1, fuzzers: 12}
duration: 30s
faults:
  - {kind: clock-drift, target: leader, rate: 0.1, at: 8s, every: 11s, for: 6s}
  - {kind: partition, shape: isolate, target: leader, at: 8s, every: 11s, for: 6s}
