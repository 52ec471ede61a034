about: >
  Agents leave the cluster and restart within seconds, during packet loss. An agent's leave message can
  arrive after its later join message. In the end all members must see these agents as alive.
topics: [network, discovery, gossip]
topology: {servers: 3, agents: 12, clients: 1}
workload: {rate: 5, registrars: 2}
duration: 40s
recovery: {members: 60s}
faults:
  - {kind: leave, target: a1, at: 12s, for: 3s, jitter: 14s}
  - {kind: leave, target: a2, at: 12s, for: 3s, jitter: 14s}
  - {kind: leave, target: a3, at: 12s, for: 6s, jitter: 14s}
  - {kind: leave, target: a4, at: 12s, for: 1s, jitter: 14s}
  - {kind: leave, target: a5, at: 12s, for: 2s, jitter: 14s}
  - {kind: leave, target: a6, at: 12s, for: 4s, jitter: 14s}
  - {kind: leave, target: a7, at: 12s, for: 3s, jitter: 14s}
  - {kind: leave, target: a8, at: 12s, for: 3s, jitter: 14s}
  - {kind: leave, target: a9, at: 12s, for: 6s, jitter: 14s}
  - {kind: leave, target: a10, at: 12s, for: 1s, jitter: 14s}
  - {kind: leave, target: a11, at: 12s, for: 2s, jitter: 14s}
  - {kind: leave, target: a12, at: 12s, for: 4s, jitter: 14s}
  - {kind: loss, rate: 0.3, at: 5s, for: 34s}
