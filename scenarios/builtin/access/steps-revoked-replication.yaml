about: >
  The replication token of a secondary datacenter is deleted, and then a token that it has copied. The primary is reachable,
  so each server of the secondary must refuse the second token too, and accept the others.
topics: [access, datacenters]
topology: {servers: 1}
datacenters: [{region: us-east-1}, {region: eu-west-1, servers: 2}]
stepwise: {acls: true}
steps:
  - {http: PUT /v1/acl/token, body: '{"Policies": [{"Name": "global-management"}]}', save: replication}
  - {http: PUT /v1/acl/token, body: '{"Policies": [{"Name": "global-management"}]}', save: leaked}
  - {http: PUT /v1/acl/token, body: '{"Policies": [{"Name": "global-management"}]}', save: valid}
  - {http: PUT /v1/agent/token/replication, at: dc2-s1, body: '{"Token": "{{replication.SecretID}}"}'}
  - {http: PUT /v1/agent/token/replication, at: dc2-s2, body: '{"Token": "{{replication.SecretID}}"}'}
  - {wait: 80s} # for a round of replication with that token
  - {http: 'GET /v1/catalog/nodes?stale', at: dc2-s1, token: '{{leaked.SecretID}}', want: dc2-s1}
  - {http: 'DELETE /v1/acl/token/{{replication.AccessorID}}'}
  - {wait: 2s}
  - {http: 'DELETE /v1/acl/token/{{leaked.AccessorID}}'}
  - {wait: 11s}
  - {http: 'GET /v1/catalog/nodes?stale', at: dc2-s1, token: '{{leaked.SecretID}}', status: 403}
  - {http: 'GET /v1/catalog/nodes?stale', at: dc2-s2, token: '{{leaked.SecretID}}', status: 403}
  - {http: 'GET /v1/catalog/nodes?stale', at: dc2-s2, token: '{{valid.SecretID}}', want: dc2-s2}
