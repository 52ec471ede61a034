about: >
  A leader behind a closed port is deposed, and forwards its stale reads and DNS to its successor. Then that successor is
  paused. The reads must not wait for it.
topics: [raft]
topology: {servers: 5, agents: 1, clients: 1}
workload: {rate: 2, sentinels: true}
recovery: {brief: true}
duration: 42s
faults:
  - {kind: reject, target: leader, port: server, connections: inbound, at: 15s}
  - {kind: pause, target: leader, at: 21s, every: 8s, for: 4s}
