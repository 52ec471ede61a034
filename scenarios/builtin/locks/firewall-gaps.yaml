about: >
  Lock holders lose their sessions behind a firewall that opens for a moment every second, and must still stop in time.
  The firewall closes the leader's server port, and an operator destroys the sessions. A confirmation that slips through
  a gap must not keep a holder working whose query has not. The followers are split, so they cannot depose the leader.
topics: [locks]
topology: {servers: 5, agents: 2, clients: 1}
workload: {rate: 2, mix: {get: 50, put: 50}, programs: 8}
recovery: {brief: true}
duration: 36s
faults:
  - {kind: partition, shape: bridge, target: leader, port: server, at: 12s}
  - {kind: reject, target: leader, port: server, connections: inbound, at: 12s, for: 4s}
  - {kind: expel, at: 14s}
  - {kind: reject, target: leader, port: server, connections: inbound, at: 16s, every: 1s, for: 900ms, optional: true}
  - {kind: reject, target: leader, port: server, connections: inbound, at: 24s, optional: true}
