about: >
  Lock holders lose their sessions behind a firewall, and then an election gives them more time, so their lock-delays
  must begin again. The firewall closes the leader's server port, and an operator destroys the sessions. Then the leader
  loses power, and its successor has the same firewall.
topics: [locks]
topology: {servers: 3, agents: 1, clients: 1}
agent: {raft_multiplier: 5}
workload: {rate: 2, mix: {get: 50, put: 50}, programs: 4}
recovery: {brief: true}
duration: 50s
faults:
  - {kind: reject, target: leader, port: server, connections: inbound, at: 18s, for: 6s}
  - {kind: expel, at: 19s}
  - {kind: partition, shape: bridge, target: leader, port: server, at: 21500ms, for: 2500ms} # or else the followers depose it
  - {kind: power, target: leader, at: 24s, for: 26s}
  - {kind: reject, target: here, port: server, connections: inbound, at: 25s, on: elected}
