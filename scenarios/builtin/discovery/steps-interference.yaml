about: >
  A request keeps its result although equal ones are abandoned, similar ones are cached, responses are lost and
  agents restart. Coordinates reach the catalog, and ACLs the other datacenter.
topics: [discovery, datacenters]
topology: {servers: 3, agents: 1}
datacenters: [{region: us-east-1}, {region: eu-west-1, servers: 1}]
stepwise: {models: true, acls: true}
steps:
  - {watch: /v1/kv/model/a, at: a1}
  - {http: 'GET /v1/catalog/service/consul?filter=Node==none', at: all}
  - {http: GET /v1/catalog/service/consul, at: all}
  - {http: 'PUT /v1/kv/model/a?cas=0', at: follower, cut: response}
  - {http: 'PUT /v1/kv/model/b?cas=0&dc=dc1', at: dc2-s1, cut: response}
  - {http: 'PUT /v1/kv/model/c?cas=0', at: a1, cut: leader-response}
  - {http: 'PUT /v1/kv/model/d?cas=0&dc=dc1', at: dc2-s1, cut: leader-response}
  - {http: PUT /v1/acl/role, body: '{"Name": "ops"}', save: role}
  - {do: rotate-key, interrupt: a1}
  - {http: 'PUT /v1/acl/role/{{role.ID}}', body: '{"Name": "operators"}'}
