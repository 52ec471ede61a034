about: >
  Jobs run under `tribune lock` and under the Lock of Consul's Go client, at the leader, at the followers and at client
  agents. A firewall closes the leader's server port from outside, so its heartbeats go on while no request reaches it.
  It stays the leader, since its followers cannot reach each other, and an operator destroys the holders' sessions. Then a
  follower cannot call out, and sessions expire. Each holder must be told to stop before its successor starts.
topics: [locks, network]
topology: {servers: 3, agents: 2, clients: 1}
agent: {raft_multiplier: 5}
workload: {rate: 1, mix: {get: 50, put: 50}, programs: 8}
recovery: {brief: true}
duration: 120s
faults:
  - {kind: partition, shape: bridge, target: leader, port: server, at: 20s, for: 30s}
  - {kind: reject, target: leader, port: server, connections: inbound, at: 20s, for: 30s}
  - {kind: expel, at: 21s}
  - {kind: partition, target: follower, port: server, connections: outbound, at: 65s, for: 55s}
