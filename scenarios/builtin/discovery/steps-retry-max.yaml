about: >
  A client agent with retry_max = 1 starts before its server. It must outlast its first attempt, and join in the second.
topics: [discovery]
topology: {servers: 1, agents: 1}
steps:
  - {do: restart, at: a1, file: retry.hcl, body: 'retry_max = 1 retry_interval = "30s"'}
  - {do: stop, at: s1}
  - {do: stop, at: a1}
  - {do: start, at: a1}
  - {wait: 15s}
  - {http: GET /v1/agent/checks, at: a1}
  - {do: start, at: s1}
  - {wait: 30s}
  - {http: GET /v1/catalog/node/a1, at: a1, want: a1, within: 60s}
