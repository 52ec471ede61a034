about: >
  Many clients read and write at all servers while the network splits into halves. A follower that catches up
  with the leader for a read must apply only committed entries, and writes that share a commit take effect once.
topics: [network, raft]
topology: {servers: 5, clients: 12}
disk: {sync: 5ms}
workload: {rate: 120, keys: 4, reads: default, mix: {get: 70, put: 15, cas: 15}, timeout: 600ms}
duration: 35s
faults:
  - {kind: partition, shape: halves, at: 6s, every: 7s, for: 4s, jitter: 1s}
