about: >
  Services on client agents fail and recover, and clients register further services, during crashes,
  power failures and partitions. Afterwards the catalog must agree with every agent, and every agent with
  the real state of its services.
topics: [discovery]
topology: {servers: 3, agents: 5, clients: 2}
workload: {rate: 5, registrars: 3}
duration: 120s
faults:
  - {kind: kill, target: leader, at: 15s, every: 35s, for: 6s, jitter: 8s}
  - {kind: kill, target: agent, at: 8s, every: 16s, for: 7s, jitter: 8s}
  - {kind: power, target: agent, at: 20s, every: 27s, for: 5s, jitter: 8s}
  - {kind: restart, target: agent, at: 11s, every: 30s, for: 2s, jitter: 8s}
  - {kind: pause, target: agent, at: 30s, every: 30s, for: 12s, jitter: 8s}
  - {kind: partition, shape: isolate, target: agent, at: 12s, every: 22s, for: 15s, jitter: 8s}
  - {kind: partition, shape: isolate, target: random, at: 25s, every: 40s, for: 12s, jitter: 8s}
  - {kind: partition, shape: halves, at: 70s, for: 15s, jitter: 10s}
  - {kind: loss, rate: 0.05, reorder: 0.05, at: 40s, for: 30s}
