about: >
  An operator recovers the cluster from a server that lags. The lost servers start again, some with their old raft
  data. They must not bring that data into the recovered cluster, and only the writes that the server lacked may be lost.
topics: [raft]
topology: {servers: 3, agents: 1, clients: 2}
workload: {rate: 8, keys: 8}
duration: 25s
recovery: {brief: true}
allow: {unchecked: true} # the operator may lose writes
faults:
  - {kind: partition, shape: isolate, target: s3, at: 6s, for: 4s}
  - {kind: recover, target: s3, at: 9s, for: 5s}
