about: >
  Two of five servers are cut off while their clocks are slow, so a deposed leader keeps its lease and a follower.
  Neither may serve a consistent read to the clients that stay with it.
topics: [clocks, raft]
topology: {servers: 5, clients: 15}
agent: {lease_reads: true}
workload: {rate: 45, keys: 1, mix: {get: 85, put: 15}, stick: true, timeout: 400ms}
duration: 23s
faults: # one of the three minorities has the leader
  - {kind: partition, groups: [[s1, s2]], at: 6s, for: 4s}
  - {kind: clock-drift, target: s1, rate: 0.1, at: 6s, for: 4s}
  - {kind: clock-drift, target: s2, rate: 0.1, at: 6s, for: 4s}
  - {kind: partition, groups: [[s3, s4]], at: 12s, for: 4s}
  - {kind: clock-drift, target: s3, rate: 0.1, at: 12s, for: 4s}
  - {kind: clock-drift, target: s4, rate: 0.1, at: 12s, for: 4s}
  - {kind: partition, groups: [[s5, s1]], at: 18s, for: 4s}
  - {kind: clock-drift, target: s5, rate: 0.1, at: 18s, for: 4s}
  - {kind: clock-drift, target: s1, rate: 0.1, at: 18s, for: 4s}
