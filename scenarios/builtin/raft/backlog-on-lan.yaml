about: >
  A server returns just as another one dies, and must fetch 2,400 entries. On a LAN that takes a moment, so writes must
  hardly pause.
topics: [raft]
topology: {servers: 3, clients: 3}
workload: {rate: 80, mix: {put: 1}}
duration: 60s
recovery: {brief: true}
checks: {progress: holds}
faults:
  - {kind: partition, shape: isolate, target: s3, at: 5s, for: 30s}
  - {kind: kill, target: s2, at: 35s, for: 25s}
