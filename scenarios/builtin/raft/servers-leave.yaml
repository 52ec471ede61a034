about: >
  Servers leave the raft group one after the other and return, while client agents
  crash and restart. The leader must add each server to the group again.
topics: [raft]
topology: {servers: 5, agents: 3, clients: 2}
workload: {rate: 10, contenders: 2}
duration: 120s
faults:
  - {kind: leave, target: random, at: 10s, every: 25s, for: 8s, jitter: 5s}
  - {kind: kill, target: agent, at: 20s, every: 30s, for: 15s, jitter: 4s}
