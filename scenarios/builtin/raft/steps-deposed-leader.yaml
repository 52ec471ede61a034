about: >
  Packets to the leader's server port are lost, so its followers depose it, and it gets no more entries. Through its
  successor it must still serve current data in every consistency mode and in DNS, and refuse a revoked token.
topics: [raft, access]
topology: {servers: 3}
stepwise: {acls: true}
steps:
  - {http: PUT /v1/acl/token, body: '{"Policies": [{"Name": "global-management"}]}', save: revoked}
  - {http: PUT /v1/kv/a, body: old}
  - {watch: '/v1/kv/a?stale', at: leader}
  - {do: block-rpc, at: leader}
  - {wait: 10s}
  - {http: PUT /v1/kv/a, body: new}
  - {http: 'GET /v1/kv/a?raw', at: all, want: new}
  - {http: PUT /v1/catalog/register, body: '{"Node": "db", "Address": "192.0.2.1"}'}
  - {wait: 1s} # for the healthy follower
  - {dns: db.node.consul A, at: s1, want: 192.0.2.1}
  - {dns: db.node.consul A, at: s2, want: 192.0.2.1}
  - {dns: db.node.consul A, at: s3, want: 192.0.2.1}
  - {http: 'DELETE /v1/acl/token/{{revoked.AccessorID}}'}
  - {wait: 1s}
  - {http: GET /v1/kv/a, at: all, token: '{{revoked.SecretID}}', status: 403}
  - {http: GET /v1/agent/self, at: s1, token: '{{revoked.SecretID}}', status: 403}
  - {http: GET /v1/agent/self, at: s2, token: '{{revoked.SecretID}}', status: 403}
  - {http: GET /v1/agent/self, at: s3, token: '{{revoked.SecretID}}', status: 403}
  - {do: heal}
  - {http: 'GET /v1/kv/a?raw', at: all, want: new}
