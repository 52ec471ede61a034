about: >
  Stale reads from all servers, some of them cut off, paused or killed. The age of a read must not
  exceed the X-Consul-LastContact of its response plus checks.lag. Once a server has caught up with a
  leader, its reads do not go backwards until it restarts.
topics: [network, raft]
topology: {servers: 5, clients: 10}
workload: {rate: 150, keys: 3, reads: stale, mix: {get: 80, put: 15, cas: 3, delete: 2}, stick: true}
agent: {raft_snapshot_threshold: 200, raft_trailing_logs: 50}
duration: 90s
allow: {unchecked: true} # stale reads need not be linearizable
faults:
  - {kind: partition, shape: halves, at: 10s, every: 30s, for: 9s, jitter: 4s}
  - {kind: partition, shape: isolate, target: random, at: 22s, every: 25s, for: 6s, jitter: 4s}
  - {kind: pause, target: random, at: 15s, every: 21s, for: 5s, jitter: 5s}
  - {kind: kill, target: random, at: 18s, every: 27s, for: 3s, jitter: 5s}
  - {kind: slow-link, target: random, by: 200ms, at: 12s, every: 33s, for: 8s, jitter: 5s}
