about: >
  A reload moves a service and a check from the API to a file. After the file is emptied and the agent restarts, neither may come back.
topics: [discovery]
topology: {servers: 1}
steps:
  - {http: PUT /v1/agent/service/register, body: '{"Name": "web", "Port": 80}'}
  - {http: PUT /v1/agent/check/register, body: '{"Name": "disk", "TTL": "1h"}'}
  - {do: reload, at: s1, file: web.json, body: '{"service": {"name": "web", "port": 8080}, "check": {"name": "disk", "ttl": "2h"}}'}
  - {http: GET /v1/agent/services, want: '{"web": {"Port": 8080}}'}
  - {do: restart, at: s1, file: web.json, body: '{}'}
  - {http: GET /v1/agent/services, want: '{"web": null}'}
  - {http: GET /v1/agent/checks, want: '{"disk": null}'}
