about: >
  Written steps: a lock outlives a restart of all servers, and ends when the service of its holder fails.
topics: [locks, discovery]
topology: {servers: 3, agents: 1}
steps:
  - do: reload
    at: a1
    file: web.hcl
    body: |
      service {
        name = "web"
        check { http = "http://outside:8000/health", interval = "2s" }
      }
  - {dns: web.service.consul, at: a1, want: A 10.0.5.1, within: 3s}
  - {watch: /v1/kv/leader, at: a1}
  - {http: PUT /v1/session/create, at: a1, body: '{"ServiceChecks": [{"ID": "service:web"}]}', save: session}
  - {http: 'PUT /v1/kv/leader?acquire={{session.ID}}', body: web1, want: 'true'}
  - {do: compact}
  - {do: power, at: servers}
  - {http: GET /v1/kv/leader, at: all, want: '[{"Session": "{{session.ID}}"}]'}
  - {serve: http, answer: critical}
  - {http: GET /v1/kv/leader, want: '[{"Session": null}]', within: 3s}
  - {dns: web.service.consul, at: a1, want: NXDOMAIN, within: 1s}
