about: >
  The node of a dead agent is deregistered. It must stay out of the catalog, and an external node may take its name. Services that a tool
  registers again without the node's ID must not pass.
topics: [discovery]
topology: {servers: 1, agents: 1}
steps:
  - {do: stop, at: a1}
  - &health {http: 'GET /v1/health/node/a1?filter=CheckID==serfHealth', want: '[{"Status": "critical"}]', within: 70s}
  - &deregister {http: PUT /v1/catalog/deregister, body: '{"Node": "a1"}'}
  - &sync {wait: 70s} # the leader compares members and nodes each minute
  - {http: 'GET /v1/catalog/nodes?filter=Node==a1', want: '[]'}
  - http: PUT /v1/catalog/register
    body: '{"Node": "a1", "ID": "11111111-2222-3333-4444-555555555555", "Address": "192.0.2.1", "Service": {"Service": "db"}}'
  - *sync
  - {http: 'GET /v1/health/service/db?passing', want: '[{"Node": {"Address": "192.0.2.1"}}]'}
  - *deregister
  - {http: PUT /v1/catalog/register, body: '{"Node": "a1", "Address": "192.0.2.1", "Service": {"Service": "db"}}'}
  - *health
  - *deregister
  - {do: start, at: a1}
  - {<<: *health, want: '[{"Status": "passing"}]'}
