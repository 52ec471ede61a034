about: >
  While clocks run true, reads under the lease return no overwritten value. The leader is paused until it has a
  successor, and resumes with reads in its sockets. Every second leader is cut off instead. Compare stale-lease.yaml, which has a slow clock.
topics: [raft]
topology: {servers: 3, clients: 4}
agent: {lease_reads: true}
workload: {rate: 20, keys: 2, reads: default, mix: {get: 70, put: 30}, timeout: 10s}
duration: 60s
faults:
  - {kind: pause, target: leader, at: 5s, every: 12s, for: 3s}
  - {kind: partition, shape: isolate, target: leader, at: 11s, every: 12s, for: 3s}
