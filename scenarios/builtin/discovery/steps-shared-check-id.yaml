about: >
  Two instances give their checks one ID. In a file each must keep its check. Through the API the check moves, and must not
  take its status along.
topics: [discovery]
topology: {servers: 1}
steps:
  - do: reload
    at: s1
    file: web.json
    body: >
      {"services": [{"id": "a", "name": "web", "check": {"id": "alive", "ttl": "1h"}},
                    {"id": "b", "name": "web", "check": {"id": "alive", "ttl": "1h"}}]}
  - {http: GET /v1/agent/checks, want: '{"service:a": {"ServiceID": "a"}, "alive": {"ServiceID": "b"}}'}
  - {http: PUT /v1/agent/service/register, body: '{"ID": "c", "Name": "db", "Check": {"CheckID": "up", "TTL": "1h"}}'}
  - {http: PUT /v1/agent/check/pass/up}
  - {http: PUT /v1/agent/service/register, body: '{"ID": "d", "Name": "db", "Check": {"CheckID": "up", "TTL": "1h"}}'}
  - {http: GET /v1/health/checks/db, want: '[{"ServiceID": "d", "Status": "critical"}]'}
  - {do: restart, at: s1}
  - {http: GET /v1/agent/checks, want: '{"up": {"ServiceID": "d", "Status": "critical"}}'}
