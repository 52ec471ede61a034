about: >
  A server's machine has once run an agent of another cluster, which keeps trying that address. The server starts with an
  empty disk while the others are down, and the other cluster adds it. The operator brings it back after the faults.
topics: [network, raft]
topology: {servers: 3, clients: 1}
workload: {rate: 2, mix: {get: 1, put: 1}}
duration: 70s
recovery: {brief: true}
allow: {unchecked: true} # the time in another cluster
faults:
  - {kind: foreign-machine, target: s1, at: 6s, for: 4s}
  - {kind: kill, target: s2, at: 24s, for: 42s}
  - {kind: kill, target: s3, at: 24s, for: 42s}
  - {kind: wipe, target: s1, at: 25s, for: 1s}
