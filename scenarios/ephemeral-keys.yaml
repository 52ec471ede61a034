about: >
  Clients hold keys that are deleted with their sessions, as services do to announce themselves.
  Sessions are destroyed, or expire because a client abandons its session after a failed request. Once written,
  a key exists exactly as long as its session.
topology: {servers: 5, clients: 2}
workload: {rate: 5, keepers: 6}
duration: 120s
faults:
  - {kind: kill, target: leader, at: 10s, every: 30s, for: 6s, jitter: 5s}
  - {kind: partition, shape: halves, at: 20s, every: 25s, for: 8s, jitter: 5s}
  - {kind: partition, shape: ring, at: 60s, for: 25s}
