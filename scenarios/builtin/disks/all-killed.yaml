about: >
  All servers are killed at the same time and restart from their disks.
topics: [disks, raft]
duration: 60s
faults:
  - {kind: kill, target: all, at: 8s, every: 18s, for: 3s, jitter: 4s}
