about: >
  `tribune lock -datacenter` keeps its child running while its agent confirms the contact with that datacenter. Once the
  link is cut, the agent must confirm only its own.
topics: [locks, datacenters]
topology: {servers: 1, agents: 1}
datacenters: [{region: us-east-1}, {region: eu-west-1, servers: 1}]
steps:
  - {http: 'GET /v1/status/confirmation?dc=dc2', at: a1, want: Age}
  - {do: cut, at: dc2-s1}
  - {http: 'GET /v1/status/confirmation?dc=dc2', at: a1, status: 500}
  - {http: 'GET /v1/status/confirmation?dc=dc1', at: a1, want: Age}
  - {do: heal}
