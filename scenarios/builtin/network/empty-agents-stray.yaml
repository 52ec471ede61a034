about: >
  Agents that start with empty disks join a foreign cluster while their own has no leader, and the operator brings them
  back. A machine that retry_join names runs the foreign agent. A server and a client agent stray, and the cluster must
  recover.
topics: [network, discovery]
topology: {servers: 3, agents: 2, clients: 1}
workload: {rate: 2, mix: {get: 1, put: 1}, via: agents}
duration: 30s
recovery: {brief: true}
allow: {unchecked: true} # the time in another cluster
faults:
  - {kind: foreign-machine, target: s2, at: 6s, for: 18s}
  - {kind: wipe, target: s3, at: 9s, for: 4s}
  - {kind: wipe, target: a1, at: 12s, for: 4s}
