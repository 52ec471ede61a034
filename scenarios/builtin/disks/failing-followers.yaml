about: >
  The servers' disks fail one after the other under heavy load. A follower whose disk fails rejects
  entries, exits and restarts. It must then receive all missing entries. The links are slower than
  the disks, so the leader has further entries to send when a rejection arrives.
topics: [disks, raft]
topology: {servers: 5, clients: 16}
network: {latency: 20ms}
disk: {sync: 2ms}
workload: {rate: 150, keys: 20, mix: {get: 20, put: 80}}
duration: 40s
seeds: 1
faults:
  - {kind: disk-error, target: s1, rate: 1, file: "*.wal", at: 6s, every: 20s, for: 500ms}
  - {kind: disk-error, target: s2, rate: 1, file: "*.wal", at: 10s, every: 20s, for: 500ms}
  - {kind: disk-error, target: s3, rate: 1, file: "*.wal", at: 14s, every: 20s, for: 500ms}
  - {kind: disk-error, target: s4, rate: 1, file: "*.wal", at: 18s, every: 20s, for: 500ms}
  - {kind: disk-error, target: s5, rate: 1, file: "*.wal", at: 22s, every: 20s, for: 500ms}
