about: >
  The replication token of a secondary datacenter is deleted, and later replaced. The leader's gauge must show both.
topics: [access, datacenters]
topology: {servers: 1}
datacenters: [{region: us-east-1}, {region: eu-west-1, servers: 1}]
stepwise: {acls: true}
steps: # the line break keeps a want from matching the gauge's help text
  - {http: PUT /v1/acl/token, body: '{"Policies": [{"Name": "global-management"}]}', save: first}
  - {http: PUT /v1/acl/token, body: '{"Policies": [{"Name": "global-management"}]}', save: second}
  - {http: PUT /v1/agent/token/replication, at: dc2-s1, body: '{"Token": "{{first.SecretID}}"}'}
  - {http: 'GET /v1/agent/metrics?format=prometheus', at: dc2-s1, want: "\nconsul_leader_replication_acl_policies_status 1", within: 10s}
  - {http: 'DELETE /v1/acl/token/{{first.AccessorID}}'}
  - {http: 'GET /v1/agent/metrics?format=prometheus', at: dc2-s1, want: "\nconsul_leader_replication_acl_policies_status 0", within: 90s}
  - {http: PUT /v1/agent/token/replication, at: dc2-s1, body: '{"Token": "{{second.SecretID}}"}'}
  - {http: 'GET /v1/agent/metrics?format=prometheus', at: dc2-s1, want: "\nconsul_leader_replication_acl_policies_status 1", within: 30s}
