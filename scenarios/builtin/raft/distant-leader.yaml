about: >
  A leader whose links take a second is deposed. It still gets entries, so it must serve stale reads and DNS itself: a
  lookup would not wait for a round trip to its successor.
topics: [raft]
topology: {servers: 3, agents: 1, clients: 1}
agent: {raft_multiplier: 2}
workload: {rate: 2, sentinels: true}
recovery: {brief: true}
duration: 42s
faults:
  - {kind: slow-link, target: leader, by: 1s, at: 12s, for: 26s}
