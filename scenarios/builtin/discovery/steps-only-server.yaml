about: >
  The only server restarts. A session outlasts that, although it is bound to a check with a long interval, and to an alias
  of that check. Just before a second restart the service fails, which must show within seconds.
topics: [discovery]
topology: {servers: 1}
steps:
  - {serve: tcp, answer: passing}
  - {http: PUT /v1/agent/service/register, body: '{"Name": "db", "Check": {"TCP": "outside:8001", "Interval": "24h", "Status": "passing"}}'}
  - {http: PUT /v1/agent/service/register, body: '{"Name": "proxy", "Check": {"AliasService": "db"}}'}
  - {wait: 1s}
  - {http: PUT /v1/session/create, body: '{"Name": "bound", "ServiceChecks": [{"ID": "service:db"}, {"ID": "service:proxy"}]}'}
  - {do: restart, at: s1}
  - {wait: 15s}
  - {http: GET /v1/session/list, want: '[{"Name": "bound"}]'}
  - {serve: tcp, answer: critical}
  - {do: restart, at: s1}
  - {http: GET /v1/health/checks/proxy, want: '[{"Status": "critical"}]', within: 12s}
