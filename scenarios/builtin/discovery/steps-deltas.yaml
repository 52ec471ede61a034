about: >
  Watchers at a client agent follow lists of the catalog, of which the server sends only the differences. Items come, change
  and go at each position, also across a restore and a restart. Each watcher must have what a plain read returns.
topics: [discovery]
topology: {servers: 1, agents: 1}
steps:
  - {watch: /v1/catalog/nodes, at: a1}
  - {watch: /v1/catalog/service/web, at: a1}
  - {watch: /v1/health/state/any, at: a1}
  - {watch: /v1/health/service/web, at: a1}
  - {http: PUT /v1/catalog/register, body: '{"Node": "n1", "Address": "192.0.2.1", "Service": {"Service": "web"}, "Check": {"Name": "c"}}'}
  - {http: PUT /v1/catalog/register, body: '{"Node": "n3", "Address": "192.0.2.3", "Service": {"Service": "web"}, "Check": {"Name": "c"}}'}
  - {http: PUT /v1/catalog/register, body: '{"Node": "n2", "Address": "192.0.2.2", "Service": {"Service": "web"}, "Check": {"Name": "c"}}'}
  - {http: GET /v1/snapshot, save: snapshot}
  - {http: PUT /v1/catalog/register, body: '{"Node": "n1", "Address": "192.0.2.9", "Check": {"Name": "c", "Status": "passing"}}'}
  - {http: PUT /v1/catalog/deregister, body: '{"Node": "n2"}'}
  - {http: PUT /v1/snapshot, body: '{{snapshot}}'}
  - {http: PUT /v1/catalog/deregister, body: '{"Node": "n3"}'}
  - {do: restart}
  - {http: PUT /v1/catalog/deregister, body: '{"Node": "n1"}'}
  - {http: PUT /v1/catalog/deregister, body: '{"Node": "n2"}'}
