about: >
  A server returns with an empty disk after it has acknowledged writes. It must not help elect a
  server that lacks these writes.
topics: [disks, raft]
topology: {servers: 3, clients: 3}
workload: {rate: 20}
duration: 50s
recovery: {leader: 60s, write: 60s}
faults:
  - {kind: kill, target: s3, at: 5s, for: 13s}
  - {kind: kill, target: s1, at: 15s, for: 25s}
  - {kind: bit-rot, target: s2, file: meta.json, size: 8, at: 15s, for: 1s}
