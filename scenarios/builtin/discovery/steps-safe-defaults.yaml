about: >
  Under the default settings, a check's password stays out of the catalog, a service whose script may no longer run leaves DNS,
  the cached list of services gets a new service, and the deregistration of a peer's node leaves the local one.
topics: [discovery]
topology: {servers: 1, agents: 1}
steps:
  - {http: 'GET /v1/catalog/services?cached', at: a1, want: '{"web": null}'}
  - http: PUT /v1/agent/service/register
    at: a1
    body: '{"Name": "web", "Check": {"HTTP": "http://monitor:s3cret@outside:8000/web?token=s3cret", "Interval": "1s"}}'
  - {http: 'GET /v1/catalog/services?cached', at: a1, want: '{"web": []}', within: 6s}
  - {http: GET /v1/health/checks/web, want: '[{"Output": "HTTP GET http://***@outside:8000/web?token=***: 200 OK Output: passing"}]', within: 3s}

  - {http: PUT /v1/agent/service/register, at: a1, body: '{"Name": "db", "Check": {"Args": ["probe", "db"], "Interval": "1s"}}'}
  - {dns: db.service.consul, want: NOERROR, within: 3s}
  - {do: restart, at: a1, file: scripts.hcl, body: 'enable_script_checks = false'}
  - {http: GET /v1/health/checks/db, want: '[{"Status": "critical"}]', within: 30s}
  - {dns: db.service.consul, want: NXDOMAIN}
  - {do: restart, at: a1, file: scripts.hcl, body: ''}
  - {http: GET /v1/health/checks/db, want: '[{"Status": "passing"}]', within: 30s}

  - {http: PUT /v1/catalog/register, body: '{"Node": "n", "Address": "192.0.2.1", "PeerName": "local"}'}
  - {http: PUT /v1/catalog/deregister, body: '{"Node": "n", "PeerName": "partner"}', status: 400}
  - {http: GET /v1/catalog/node/n, want: '{"Node": {"Node": "n"}}'}
