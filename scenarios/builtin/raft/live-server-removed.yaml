about: >
  An operator removes a server that still runs. Requests to it fail until the leader has added it again, and none may fail after that.
topics: [raft]
topology: {servers: 3, clients: 1}
workload: {rate: 1, fuzzers: 3}
duration: 80s
recovery: {brief: true, write: 10s}
faults:
  - {kind: remove-peer, target: follower, at: 12s, retries: 3}
seeds: 1
