about: >
  Stale reads with max_stale of one second, while servers are paused, cut off, killed or behind slow links.
  A server with older data must forward the read to the leader. The same applies to the DNS of client agents
  (dns_config.max_stale).
topics: [network, raft]
topology: {servers: 5, agents: 4, clients: 10}
workload: {rate: 150, keys: 3, reads: stale, max_stale: 1s, mix: {get: 80, put: 15, cas: 3, delete: 2}}
agent: {raft_snapshot_threshold: 200, raft_trailing_logs: 50}
duration: 90s
allow: {unchecked: true} # stale reads need not be linearizable
faults:
  - {kind: partition, shape: halves, at: 10s, every: 30s, for: 14s, jitter: 4s}
  - {kind: partition, shape: isolate, target: random, at: 26s, every: 25s, for: 10s, jitter: 4s}
  - {kind: pause, target: random, at: 15s, every: 21s, for: 5s, jitter: 5s}
  - {kind: kill, target: random, at: 18s, every: 27s, for: 3s, jitter: 5s}
  - {kind: slow-link, target: random, by: 200ms, at: 12s, every: 33s, for: 8s, jitter: 5s}
