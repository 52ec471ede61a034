about: >
  After a power failure of all servers, one returns alone. It must not deny what it held, and agents must serve
  the requests that need no server.
topics: [discovery, raft]
topology: {servers: 3, agents: 1, clients: 2}
workload: {rate: 5, sentinels: true}
duration: 38s
recovery: {brief: true}
faults:
  - {kind: power, target: all, at: 14s, for: 8s}
  - {kind: kill, target: s2, at: 15s, for: 20s}
  - {kind: kill, target: s3, at: 15s, for: 20s}
