about: >
  Messages between the leader and the other nodes are lost in one direction. The direction alternates
  between injections.
topics: [network, raft]
duration: 60s
faults:
  - {kind: partition, shape: one-way, target: leader, at: 5s, every: 12s, for: 6s, jitter: 2s}
