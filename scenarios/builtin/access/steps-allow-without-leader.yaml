about: >
  Two of three servers are down, and the down policy is "allow". The third server must go by the tokens that it stores,
  and not open its own endpoints to everybody.
topics: [access]
topology: {servers: 3}
stepwise: {acls: true}
steps:
  - {do: restart, at: servers, file: down-policy.hcl, body: 'acl { down_policy = "allow" }'}
  - {http: PUT /v1/acl/token, body: '{"ServiceIdentities": [{"ServiceName": "web"}]}', save: web}
  - {wait: 1s}
  - {do: stop, at: s2}
  - {do: stop, at: s3}
  - {wait: 60s}
  - {http: GET /v1/agent/self, at: s1, token: anonymous, status: 403}
  - {http: GET /v1/agent/self, at: s1, token: 99999999-9999-4999-8999-999999999999, status: 403}
  - {http: PUT /v1/agent/service/register, at: s1, token: '{{web.SecretID}}', body: '{"Name": "db"}', status: 403}
  - {http: GET /v1/agent/self, at: s1}
  - {do: start, at: s2}
  - {do: start, at: s3}
