about: >
  A leader is cut off, and stores many writes that it cannot commit. The others write little, so the snapshot that it
  gets on its return ends before its own log. It must accept the entries that follow that snapshot.
topics: [raft]
topology: {servers: 3, agents: 1, clients: 1}
agent: {raft_multiplier: 5, raft_snapshot_threshold: 2, raft_trailing_logs: 1}
workload: {rate: 25, via: agents, timeout: 20ms, mix: {get: 10, put: 90}}
duration: 110s
faults:
  # The restarts move the leadership and the connection of a1 to s1.
  - {kind: restart, target: s2, at: 26s, for: 3s}
  - {kind: restart, target: s3, at: 31s, for: 3s}
  - {kind: partition, groups: [[s1, a1], [s2, s3]], at: 40s, for: 31s}
  # These end the new leader's pending request, which would truncate the log of s1. No write succeeds without s1 then.
  - {kind: kill, target: s2, at: 70s, for: 40s}
  - {kind: kill, target: s3, at: 70s, for: 1s}
recovery: {brief: true}
limits: {write_outage: 65s}
seeds: 1
