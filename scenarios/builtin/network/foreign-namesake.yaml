about: >
  A server's machine is lent to another cluster, and a client agent that is cut off from the other servers moves there.
  When both return, the client agent still lists the server as an agent of the other cluster. That outdated news must not
  cost the server its vote.
topics: [network, raft]
topology: {servers: 3, agents: 1, clients: 1}
workload: {rate: 1}
duration: 105s
recovery: {brief: true}
allow: {unchecked: true} # the move to another cluster
faults:
  - {kind: foreign-machine, target: s1, at: 10s, for: 90s}
  - {kind: partition, target: a1, with: s2, at: 10s, for: 90s}
  - {kind: partition, target: a1, with: s3, at: 10s, for: 90s}
