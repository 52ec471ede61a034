about: >
  The server whose file has bootstrap instead of bootstrap_expect becomes the leader of five, and a follower fails.
  The follower must keep its vote.
topics: [raft]
topology: {servers: 5, clients: 1}
agent: {bootstrap: s1}
workload: {rate: 2, mix: {get: 50, put: 50}}
duration: 36s
recovery: {brief: true}
faults:
  - {kind: restart, target: s1, at: 6s, for: 1s}
  - {kind: transfer-leader, target: s1, at: 12s, retries: 3}
  - {kind: kill, target: follower, at: 16s, for: 18s}
seeds: 1
