about: >
  A follower installs a delayed snapshot after the leader's request has timed out, so its response is lost. When the
  leader sends the snapshot again, the follower must acknowledge that it already has it.
topics: [network, raft]
topology: {servers: 3, clients: 4}
disk: {sync: 4ms}
agent: {raft_snapshot_threshold: 100, raft_trailing_logs: 5}
workload: {rate: 4, keys: 3, mix: {get: 30, put: 70}}
duration: 66s
faults:
  - {kind: partition, shape: isolate, target: random, at: 8s, for: 40s}
  - {kind: pause, target: peer, on: snapshot-sent, at: 48s, for: 12s}
