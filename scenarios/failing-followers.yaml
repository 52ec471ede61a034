about: >
  The servers' disks fail one after the other under heavy load. A follower whose disk fails rejects
  entries, exits and restarts. It must then receive all missing entries.
topics: [disks, raft]
topology: {servers: 5, clients: 16}
disk: {sync: 8ms}
workload: {rate: 300, keys: 20, mix: {get: 20, put: 80}}
duration: 40s
seeds: 1
faults:
  - {kind: disk-error, target: s1, rate: 1, file: "*.wal", at: 6s, every: 20s, for: 500ms}
  - {kind: disk-error, target: s2, rate: 1, file: "*.wal", at: 10s, every: 20s, for: 500ms}
  - {kind: disk-error, target: s3, rate: 1, file: "*.wal", at: 14s, every: 20s, for: 500ms}
  - {kind: disk-error, target: s4, rate: 1, file: "*.wal", at: 18s, every: 20s, for: 500ms}
  - {kind: disk-error, target: s5, rate: 1, file: "*.wal", at: 22s, every: 20s, for: 500ms}
