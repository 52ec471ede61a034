about: >
  A client agent is down for a while, and external nodes take its name, even from each other.
  The agent gets its name back. A renamed node leaves no service under its old name, unless another node
  has taken that name from it.
topics: [discovery]
topology: {servers: 3, agents: 2, clients: 1}
workload: {rate: 5, renamers: 4}
duration: 70s
faults:
  - {kind: kill, target: a1, at: 10s, every: 30s, for: 18s}
