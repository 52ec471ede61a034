about: >
  An operator twice transfers the leadership to a server that is down, and then to one that is cut off. Each attempt
  must fail, and writes must continue.
topics: [raft]
topology: {servers: 5}
steps:
  - {http: GET /v1/agent/self, at: s4, save: stopped}
  - {http: GET /v1/agent/self, at: s5, save: isolated}
  - {do: stop, at: s4}
  - {do: stop, at: s5} # so that neither leads
  - {wait: 5s}
  - &write {http: PUT /v1/kv/a, body: one, want: 'true'}
  - {do: start, at: s5}
  - {wait: 3s}
  - &toStopped {http: 'POST /v1/operator/raft/transfer-leader?id={{stopped.Config.NodeID}}', status: 500, want: does not respond}
  - {wait: 1s}
  - *toStopped
  - *write
  - {do: start, at: s4}
  - {do: cut, at: s5}
  - *write
  - &toIsolated {http: 'POST /v1/operator/raft/transfer-leader?id={{isolated.Config.NodeID}}', status: 500, want: does not respond}
  - *toIsolated
  - *write
  - {do: heal}
