about: >
  Agents that start with empty disks find their own cluster and a smaller foreign one, and must join their own. A
  machine that retry_join names runs the foreign agent. A client agent and a server start while their own cluster has a
  leader.
topics: [network, discovery]
topology: {servers: 5, agents: 1, clients: 1}
workload: {rate: 2, mix: {get: 1, put: 1}}
duration: 25s
recovery: {brief: true}
faults:
  - {kind: foreign-machine, target: s2, at: 6s, for: 16s}
  - {kind: wipe, target: s4, at: 12s, for: 2s}
  - {kind: wipe, target: a1, at: 15s, for: 2s}
