about: >
  The agent token may write its node, but may read no service. While the server is down, a service is deregistered and the maintenance
  of another ends. Both changes must reach the catalog afterwards, although the agent cannot see the entries there.
topics: [discovery, access]
topology: {servers: 1, agents: 1}
stepwise: {acls: true}
steps:
  - {http: PUT /v1/acl/policy, body: '{"Name": "node-only", "Rules": "node \"a1\" { policy = \"write\" }"}'}
  - {http: PUT /v1/acl/token, body: '{"Policies": [{"Name": "node-only"}]}', save: token}
  - {http: PUT /v1/agent/token/agent, at: a1, body: '{"Token": "{{token.SecretID}}"}'}
  - {http: PUT /v1/agent/service/register, at: a1, body: '{"Name": "web"}'}
  - {http: PUT /v1/agent/service/register, at: a1, body: '{"Name": "db", "Check": {"TTL": "1h"}}'}
  - {http: 'PUT /v1/agent/service/maintenance/db?enable=true', at: a1}
  - {http: GET /v1/catalog/service/web, want: '[{"Node": "a1"}]'}
  - {do: stop, at: s1}
  - {http: PUT /v1/agent/check/pass/service:db, at: a1} # its sync fails, so the next one compares first
  - {http: PUT /v1/agent/service/deregister/web, at: a1}
  - {http: 'PUT /v1/agent/service/maintenance/db?enable=false', at: a1}
  - {wait: 10s}
  - {do: start, at: s1}
  - {http: GET /v1/health/checks/db, at: s1, want: '[{"Status": "passing"}]', within: 45s}
  - {http: GET /v1/catalog/service/web, at: s1, want: '[]'}
