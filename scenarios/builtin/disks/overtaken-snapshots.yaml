about: >
  The servers are cut off in turn, and cannot take the snapshot that is due. Their disk then stalls while they receive a later
  one from the leader, and they try again. When the disk resumes, both are written at the same time.
topics: [disks, raft]
topology: {servers: 3, clients: 5}
network: {latency: 15ms}
agent: {raft_snapshot_threshold: 5, raft_trailing_logs: 5}
disk: {sync: 4ms}
workload: {rate: 6, keys: 4, mix: {get: 20, put: 80}}
duration: 100s
faults:
  - {kind: partition, shape: isolate, target: s1, at: 4s, for: 16s}
  - {kind: disk-error, target: s1, rate: 1, file: "*.writing", at: 4s, for: 17s}
  - {kind: disk-stall, target: peer, on: snapshot-sent, at: 20s, for: 9s}
  - {kind: partition, shape: isolate, target: s2, at: 36s, for: 16s}
  - {kind: disk-error, target: s2, rate: 1, file: "*.writing", at: 36s, for: 17s}
  - {kind: disk-stall, target: peer, on: snapshot-sent, at: 52s, for: 9s}
  - {kind: partition, shape: isolate, target: s3, at: 68s, for: 16s}
  - {kind: disk-error, target: s3, rate: 1, file: "*.writing", at: 68s, for: 17s}
  - {kind: disk-stall, target: peer, on: snapshot-sent, at: 84s, for: 9s}
