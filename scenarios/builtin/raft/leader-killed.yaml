about: >
  The leader is repeatedly killed with kill -9 and restarted.
topics: [raft]
duration: 70s
faults:
  - {kind: kill, target: leader, at: 5s, every: 8s, for: 3s, jitter: 3s}
