about: >
  The clocks of a client agent and of its server are set back. Their connection, and a blocking query on it, must stay.
topics: [clocks]
topology: {servers: 1, agents: 1}
steps:
  - {watch: /v1/kv/a, at: a1}
  - {wait: 30s}
  - {do: jump, at: a1, by: -1h}
  - {http: GET /v1/kv/a, at: all, status: 404}
  - {wait: 1m}
  - {do: jump, at: s1, by: -1h}
  - {http: GET /v1/kv/a, at: all, status: 404}
  - {wait: 5m}
  - {http: PUT /v1/kv/a, at: a1}
  # The agent would retry the query on a new connection, so only this counter shows a broken one.
  - {http: 'GET /v1/agent/metrics?format=prometheus', at: a1, want: "\nconsul_client_rpc_failed 0\n"}
