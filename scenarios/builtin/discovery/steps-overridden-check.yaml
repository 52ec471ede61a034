about: >
  A TTL check is defined both in a file and through the API. Its status must survive a restart.
topics: [discovery]
topology: {servers: 1, agents: 1}
stepwise: {models: true}
steps:
  - {do: reload, at: a1, file: services.json, body: '{"checks": [{"name": "own-disk", "ttl": "1h"}]}'}
  - {http: PUT /v1/agent/check/register, at: a1, body: '{"Name": "own-disk", "TTL": "2h"}'}
  - {http: PUT /v1/agent/check/pass/own-disk, at: a1}
  - {do: restart, at: a1}
