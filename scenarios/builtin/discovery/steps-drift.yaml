about: >
  Another client adds, removes and alters the services and checks of an agent in the catalog. Anti-entropy must undo each
  change, and the counts of the web UI must agree with the catalog's lists.
topics: [discovery]
topology: {servers: 1, agents: 1}
stepwise: {generate: 10, kinds: [drift]}
steps:
  - {http: PUT /v1/agent/service/register, at: a1, body: '{"Name": "own-x", "Port": 80}'}
  - {http: 'PUT /v1/agent/maintenance?enable=true', at: a1}
  - {http: GET /v1/health/service/own-x, at: all}
  - {http: PUT /v1/catalog/register, body: '{"Node": "a1", "SkipNodeUpdate": true, "Service": {"Service": "own-x", "Port": 81}}'}
