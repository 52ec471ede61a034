about: >
  Two transfers of leadership fail because the leader's links drop large packets, and then the leader is cut off. When it
  leads again, it must accept writes (hashicorp/raft#696).
topics: [raft]
topology: {servers: 3, clients: 3}
workload: {rate: 5}
duration: 48s
recovery: {brief: true, leader: 40s, write: 40s}
faults:
  - {kind: kill, target: s1, at: 5s, for: 4s} # so that s1 follows, and then leads whichever server did first
  - {kind: transfer-leader, target: s1, with: s1, at: 11s, retries: 3}
  - {kind: gray, target: s1, size: 400, at: 15s, for: 9s}
  - {kind: partition, target: s2, with: s3, at: 15s, for: 6s} # or else they would depose s1
  - {kind: transfer-leader, target: s2, with: s1, at: 16s, retries: 1, optional: true}
  - {kind: partition, shape: isolate, target: s1, at: 21s, for: 4s}
  - {kind: transfer-leader, target: s1, with: s1, at: 45s, optional: true}
seeds: 3
