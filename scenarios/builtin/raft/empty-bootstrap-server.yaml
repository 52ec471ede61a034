about: >
  After a power failure, the server whose file still has bootstrap returns first, with an empty disk, and creates a
  second cluster. The client agent must return to the majority once that is back.
topics: [raft, discovery]
topology: {servers: 3, agents: 1, clients: 1}
agent: {bootstrap: s1}
workload: {rate: 2, via: agents, mix: {get: 50, put: 50}}
duration: 55s
recovery: {brief: true}
allow: {unchecked: true} # the operator may lose writes
faults:
  - {kind: power, target: [s2, s3], at: 6s, for: 45s}
  - {kind: wipe, target: s1, at: 6s, for: 2s}
