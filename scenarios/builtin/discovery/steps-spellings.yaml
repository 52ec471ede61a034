about: >
  The ID of a service changes its letter case, through the API and in a file. It must stay one instance with its checks, and
  have the latest spelling at the agent and in the catalog.
topics: [discovery]
topology: {servers: 1}
steps:
  - {http: PUT /v1/agent/service/register, body: '{"ID": "web-HOST1", "Name": "web", "Port": 1}'}
  - {http: PUT /v1/agent/check/register, body: '{"Name": "port", "ServiceID": "web-HOST1", "TTL": "1h"}'}
  - {http: PUT /v1/agent/service/register, body: '{"ID": "web-host1", "Name": "web", "Port": 2}'}
  - {do: restart, at: s1, file: db.json, body: '{"service": {"id": "db-1", "name": "db"}}'}
  - {http: GET /v1/agent/services, want: '{"web-HOST1": null, "web-host1": {"Port": 2}}'}
  - {http: GET /v1/agent/service/WEB-HOST1, want: '{"ID": "web-host1"}'}
  - {http: GET /v1/health/checks/web, want: '[{"CheckID": "port", "ServiceID": "web-host1"}]', within: 20s}
  - {do: reload, at: s1, file: db.json, body: '{"service": {"id": "DB-1", "name": "db"}}'}
  - {http: GET /v1/catalog/service/db, want: '[{"ServiceID": "DB-1"}]', within: 5s}
  - {http: PUT /v1/agent/service/deregister/web-HOST1}
  - {do: restart, at: s1}
  - {http: GET /v1/agent/services, want: '{"web-HOST1": null, "web-host1": null}'}
