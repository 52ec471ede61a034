about: >
  Lock holders lose their sessions behind a firewall, and then an election gives them more time, so their lock-delays
  must begin again. The firewall closes the leader's server port, and an operator destroys the sessions. The leader loses
  power before it is overdue. Its successor has the same firewall, and too few followers to be deposed.
topics: [locks]
topology: {servers: 3, agents: 1, clients: 1}
agent: {raft_multiplier: 5}
workload: {rate: 2, mix: {get: 50, put: 50}, programs: 4}
recovery: {brief: true}
duration: 50s
faults:
  - {kind: reject, target: leader, port: server, connections: inbound, at: 20s}
  - {kind: expel, at: 20500ms}
  - {kind: power, target: leader, at: 24s, for: 26s}
  - {kind: reject, target: here, port: server, connections: inbound, at: 25s, on: elected}
