about: >
  Three of five servers fail one after the other for a long time. Writes continue, because the first
  two are removed from the raft group in time. The group must not shrink below three voters, a
  majority of the original five.
topics: [raft]
topology: {servers: 5, clients: 3}
workload: {rate: 10}
duration: 190s
recovery: {leader: 60s, write: 60s, converge: 90s, members: 120s}
checks: {outage: 10s}
faults:
  - {kind: kill, target: s1, at: 10s, for: 170s}
  - {kind: kill, target: s2, at: 50s, for: 100s}
  - {kind: kill, target: s3, at: 90s, for: 40s}
