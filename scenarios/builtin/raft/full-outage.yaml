about: >
  All servers and client agents fail within seconds of each other, twice, and restart without addresses
  to join. They must find each other through their saved member lists.
topics: [raft, discovery]
agent: {join_once: true}
topology: {servers: 3, agents: 4, clients: 2}
workload: {rate: 5, registrars: 2}
duration: 90s
recovery: {members: 120s}
faults:
  - {kind: kill, target: all, at: 25s, every: 35s, for: 6s, jitter: 3s}
  - {kind: kill, target: a1, at: 25s, every: 35s, for: 5s, jitter: 4s}
  - {kind: kill, target: a2, at: 25s, every: 35s, for: 4s, jitter: 4s}
  - {kind: kill, target: a3, at: 25s, every: 35s, for: 9s, jitter: 4s}
  - {kind: kill, target: a4, at: 25s, every: 35s, for: 7s, jitter: 4s}
