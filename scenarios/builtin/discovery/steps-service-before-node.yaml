about: >
  An agent without a token of its own leaves, and starts again. Its service has a token, which cannot add the node to the catalog.
  The service must appear soon after the leader has added the node, and not a minute later.
topics: [discovery, access]
topology: {servers: 1, agents: 1}
stepwise: {acls: true}
steps:
  - {http: PUT /v1/acl/token, body: '{"ServiceIdentities": [{"ServiceName": "web"}]}', save: token}
  - {http: PUT /v1/agent/service/register, at: a1, token: '{{token.SecretID}}', body: '{"Name": "web"}'}
  - {http: PUT /v1/agent/token/agent, at: a1, body: '{"Token": "anonymous"}'}
  - {http: PUT /v1/agent/leave, at: a1}
  - {http: GET /v1/catalog/service/web, want: '[]', within: 5s}
  - {do: stop, at: a1}
  - {do: start, at: a1}
  - {http: GET /v1/catalog/service/web, want: '[{"Node": "a1"}]', within: 25s}
