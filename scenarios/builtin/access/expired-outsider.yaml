about: >
  The server whose file still has bootstrap loses its disk and founds a second cluster, while its certificate expires.
  Once an operator has renewed that and removed the server's raft data, it must join the majority.
topics: [access]
topology: {servers: 3, clients: 1}
agent: {bootstrap: s3, encryption: expiring}
workload: {rate: 1}
duration: 58s
recovery: {brief: true}
allow: {unchecked: true} # the operator may lose writes
faults:
  - {kind: power, target: [s1, s2], at: 37s, for: 17s}
  - {kind: wipe, target: s3, at: 37500ms, for: 1s}
seed: 908 # s3 has a short-lived certificate when it loses its disk
