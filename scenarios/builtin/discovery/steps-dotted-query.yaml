about: >
  A prepared query with a dot in its name is found in both forms of DNS names.
topics: [discovery]
topology: {servers: 1, agents: 1}
steps:
  - {http: PUT /v1/catalog/register, body: '{"Node": "n", "Address": "192.0.2.1", "Service": {"Service": "web", "Port": 8080}}'}
  - {http: POST /v1/query, body: '{"Name": "web.primary", "Service": {"Service": "web"}}'}
  - {dns: web.primary.query.consul SRV, at: a1, want: '8080'}
  - {dns: _web.primary._tcp.query.consul SRV, at: a1, want: '8080'}
