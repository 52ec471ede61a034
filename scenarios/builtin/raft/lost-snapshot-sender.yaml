about: >
  The leader loses its power while it sends a snapshot to a follower, so the follower's connection only falls silent.
  The third server needs that follower's vote. The follower must give up on the snapshot, and not hold up the election.
topics: [raft]
topology: {servers: 3, clients: 2}
network: {latency: 5ms}
agent: {raft_snapshot_threshold: 100, raft_trailing_logs: 20}
workload: {rate: 30, keys: 500, mix: {put: 9, get: 1}, timeout: 1s, sentinels: true} # a snapshot that takes several round trips
duration: 42s
recovery: {brief: true}
checks: {progress: holds}
faults:
  - {kind: partition, target: follower, shape: isolate, at: 5s, for: 11s}
  - {kind: power, target: here, on: snapshot-sent, after: 6ms, at: 16s, for: 24s}
seeds: 3
