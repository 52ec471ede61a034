about: >
  Followers leave and return, as with leave_on_terminate in a rolling restart, while client agents have writes
  in flight through them. No write may fail.
topics: [raft, upgrades]
topology: {servers: 3, agents: 4, clients: 4}
workload: {rate: 20, via: agents, mix: {put: 100}}
duration: 50s
recovery: {brief: true}
faults:
  - {kind: slow-link, target: all, by: 20ms, at: 5s, for: 45s}
  - {kind: leave, target: follower, at: 8s, every: 17s, for: 5s}
limits: {requests_failed: 0}
