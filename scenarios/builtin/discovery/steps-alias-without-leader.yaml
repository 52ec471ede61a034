about: >
  Two of three servers are down for 90 s. An alias of another node's service must keep passing, and its session must survive.
topics: [discovery]
topology: {servers: 3}
steps:
  - http: PUT /v1/catalog/register
    body: '{"Node": "db1", "Address": "192.0.2.1", "Service": {"Service": "db"}, "Check": {"Name": "up", "ServiceID": "db", "Status": "passing"}}'
  - {http: PUT /v1/agent/service/register, at: s1, body: '{"Name": "web", "Check": {"AliasNode": "db1", "AliasService": "db"}}'}
  - {http: GET /v1/health/checks/web, want: '[{"Status": "passing"}]', within: 5s}
  - {http: PUT /v1/session/create, at: s1, body: '{"Name": "bound", "NodeChecks": [], "ServiceChecks": [{"ID": "service:web"}]}'}
  - {do: stop, at: s2}
  - {do: stop, at: s3}
  - {wait: 90s}
  - {http: GET /v1/agent/checks, at: s1, want: '{"service:web": {"Status": "passing"}}'}
  - {do: start, at: s2}
  - {do: start, at: s3}
  - {wait: 20s}
  - {http: GET /v1/session/list, at: s1, want: '[{"Name": "bound"}]', within: 30s}
