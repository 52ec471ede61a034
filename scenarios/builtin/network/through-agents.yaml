about: >
  Clients use client agents, which forward requests to servers, during crashes, pauses and partitions.
  Reads and writes are linearizable, and a write without a response does not take effect twice.
topics: [network]
topology: {servers: 3, agents: 4, clients: 4}
workload: {via: agents, rate: 60, keys: 3, watchers: 3, mix: {get: 45, put: 25, cas: 25, delete: 5}}
duration: 90s
faults:
  - {kind: kill, target: leader, at: 10s, every: 22s, for: 5s, jitter: 6s}
  - {kind: kill, target: agent, at: 15s, every: 25s, for: 4s, jitter: 6s}
  - {kind: pause, target: random, at: 20s, every: 30s, for: 8s, jitter: 6s}
  - {kind: partition, shape: isolate, target: random, at: 5s, every: 25s, for: 9s, jitter: 6s}
  - {kind: partition, shape: isolate, target: agent, at: 12s, every: 28s, for: 7s, jitter: 6s}
  - {kind: reset, target: all, at: 9s, every: 6s, jitter: 2s}
  - {kind: reset, target: here, on: log-synced, of: leader, at: 8s, nth: 7, times: 2}
  - {kind: reset, target: here, on: log-synced, of: leader, at: 25s, nth: 7, times: 2}
  - {kind: reset, target: here, on: log-synced, of: leader, at: 42s, nth: 7, times: 2}
  - {kind: reset, target: here, on: log-synced, of: leader, at: 59s, nth: 7, times: 2}
  - {kind: reset, target: here, on: log-synced, of: leader, at: 76s, nth: 7, times: 2}
