about: >
  ACLs are being enabled, and one of three servers enforces them. A client agent must still fill its cache, and so respond
  once it is cut off.
topics: [access]
topology: {servers: 3, agents: 1}
steps:
  - {do: restart, at: s3, file: acl.hcl, body: 'acl { enabled = true default_policy = "allow" }'}
  - {wait: 5s}
  - {http: 'GET /v1/catalog/service/consul?cached', at: a1, want: s3}
  - {do: cut, at: a1}
  - {http: 'GET /v1/catalog/service/consul?cached', at: a1, want: s3}
  - {do: heal}
