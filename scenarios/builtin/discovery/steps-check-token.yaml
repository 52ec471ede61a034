about: >
  A check has a token of its own that does not exist. Its results and its removal must reach the catalog with the token of its
  service, which would otherwise pass although it is dead.
topics: [discovery, access]
topology: {servers: 1, agents: 1}
stepwise: {acls: true}
steps:
  - http: PUT /v1/agent/service/register
    at: a1
    body: '{"Name": "web", "Check": {"TTL": "1h", "Token": "5f0c2f0e-7a57-4c7b-9d0e-3f6f1b6f2a11"}}'
  - {http: GET /v1/health/checks/web, want: '[{"Status": "critical"}]'}
  - {http: PUT /v1/agent/check/pass/service:web, at: a1}
  - {http: GET /v1/health/checks/web, want: '[{"Status": "passing"}]'}
  - {http: PUT /v1/agent/check/deregister/service:web, at: a1}
  - {http: GET /v1/health/checks/web, want: '[]'}
