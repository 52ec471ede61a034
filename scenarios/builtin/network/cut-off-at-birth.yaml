about: >
  New leaders are cut off from the other servers: in both directions when they are elected, or in one
  direction up to 21 ms later. They must not acknowledge a write before a majority has stored it.
topics: [network, raft]
workload: {rate: 60, keys: 3}
duration: 80s
faults:
  - {kind: kill, target: leader, at: 6s, every: 25s, for: 8s}
  - {kind: partition, shape: isolate, target: here, on: elected, at: 6s, times: 2, for: 5s}
  - {kind: partition, shape: one-way, target: here, on: elected, at: 6s, nth: 3, times: 4, after: 1ms, jitter: 20ms, for: 4s}
  - {kind: pause, target: here, on: leader-ready, at: 20s, nth: 2, times: 2, for: 4s}
  - {kind: partition, shape: isolate, target: peer, on: vote-received, at: 45s, times: 3, for: 3s}
  - {kind: reset, target: here, on: elected, at: 6s, times: 5, after: 3ms}
seeds: 3
