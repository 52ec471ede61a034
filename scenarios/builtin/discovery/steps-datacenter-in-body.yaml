about: >
  Two datacenters have a node of the same name. A write to the catalog goes to the datacenter in its body, whatever ?dc says, and
  without one to that of ?dc.
topics: [discovery, datacenters]
topology: {servers: 1, agents: 1}
datacenters: [{region: us-east-1}, {region: eu-west-1, servers: 1}]
steps:
  - {http: 'PUT /v1/catalog/register?dc=dc2', at: a1, body: '{"Node": "n", "Address": "192.0.2.2"}'}
  - {http: 'PUT /v1/catalog/register?dc=dc2', at: a1, body: '{"Datacenter": "dc1", "Node": "n", "Address": "192.0.2.1"}'}
  - &first {http: 'GET /v1/catalog/nodes?filter=Node==n', want: '[{"Address": "192.0.2.1"}]'}
  - &second {http: 'GET /v1/catalog/nodes?filter=Node==n', at: dc2-s1, want: '[{"Address": "192.0.2.2"}]'}
  - {http: 'PUT /v1/catalog/deregister?dc=dc1', at: a1, body: '{"Datacenter": "dc2", "Node": "n"}'}
  - *first
  - {<<: *second, want: '[]'}
