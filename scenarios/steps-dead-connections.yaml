about: >
  Former leaders keep connections that are reset later. Each transfer of the leadership must still succeed at once.
topics: [raft]
topology: {servers: 3, agents: 1}
steps:
  - {do: transfer}
  - {do: transfer}
  - &reset {http: GET /v1/status/leader, at: a1, cut: response} # resets all connections of the servers
  - &transfer {http: POST /v1/operator/raft/transfer-leader}
  - {wait: 300ms}
  - &led {http: 'GET /v1/status/leader?stale', want: ':8300'}
  - *reset
  - *transfer
  - {wait: 300ms}
  - *led
