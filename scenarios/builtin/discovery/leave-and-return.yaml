about: >
  Several agents at a time leave the cluster, stop and restart within seconds. Afterwards all members
  see them alive, and the catalog has all their services.
topics: [discovery]
topology: {servers: 3, agents: 6, clients: 1}
workload: {rate: 5, registrars: 2}
duration: 110s
recovery: {members: 60s}
faults:
  - {kind: leave, target: a1, at: 12s, every: 26s, for: 3s, jitter: 4s}
  - {kind: leave, target: a2, at: 12s, every: 26s, for: 3s, jitter: 4s}
  - {kind: leave, target: a3, at: 12s, every: 26s, for: 6s, jitter: 4s}
  - {kind: leave, target: a4, at: 12s, every: 26s, for: 1s, jitter: 4s}
  - {kind: leave, target: random, at: 25s, every: 40s, for: 5s, jitter: 8s}
