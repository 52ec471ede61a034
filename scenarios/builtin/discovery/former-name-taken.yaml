about: >
  A client agent gets a new name, and external nodes take its former one. Their clients then lose the servers, and give
  up these nodes. One of them may keep the former name, since no agent claims it.
topics: [discovery]
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 5, renamers: 4}
duration: 30s
faults:
  - {kind: rename, target: a1, at: 5s, for: 2s}
  - {kind: kill, target: all, at: 25s, for: 5s}
seeds: 3
