about: >
  A client agent is down for a while, and external nodes take its name, even from each other.
  The agent gets its name back, and no service is left under a name that its node has lost.
topology: {servers: 3, agents: 2, clients: 1}
workload: {rate: 5, renamers: 4}
duration: 70s
faults:
  - {kind: kill, target: a1, at: 10s, every: 30s, for: 18s}
