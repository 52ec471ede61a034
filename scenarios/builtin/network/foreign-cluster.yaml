about: >
  The server of another cluster inherits the leader's address, and a client agent is told to join it.
  The clusters must stay apart.
topics: [network, raft]
topology: {servers: 3, agents: 1, clients: 2}
workload: {rate: 5}
duration: 25s
recovery: {brief: true}
faults:
  - {kind: foreign-address, target: leader, at: 6s, for: 12s}
  - {kind: foreign-join, target: a1, at: 20s}
