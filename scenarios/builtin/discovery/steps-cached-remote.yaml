about: >
  A client agent keeps serving the cached results of another datacenter while that is cut off, and catches up afterwards.
topics: [discovery, datacenters]
topology: {servers: 1, agents: 1}
datacenters: [{region: us-east-1}, {region: eu-west-1, servers: 1}]
steps:
  - {http: PUT /v1/catalog/register, at: dc2-s1, body: '{"Node": "n", "Address": "192.0.2.1", "Service": {"Service": "db"}}'}
  - {http: 'GET /v1/health/service/db?dc=dc2&cached', at: a1, want: '[{"Node": {"Node": "n"}}]'}
  - {http: 'GET /v1/catalog/services?dc=dc2&cached', at: a1, want: '{"db": []}'}
  - {do: cut, at: dc2-s1}
  - {wait: 30s}
  - {http: 'GET /v1/health/service/db?dc=dc2', at: a1, status: 500}
  - {http: 'GET /v1/health/service/db?dc=dc2&cached', at: a1, want: '[{"Node": {"Node": "n"}}]'}
  - {http: 'GET /v1/catalog/services?dc=dc2&cached', at: a1, header: 'Cache-Control: max-age=1, stale-if-error=600', want: '{"db": []}'}
  - {do: heal}
  - {http: PUT /v1/catalog/deregister, at: dc2-s1, body: '{"Node": "n"}'}
  - {http: 'GET /v1/health/service/db?dc=dc2&cached', at: a1, want: '[]', within: 130s}
