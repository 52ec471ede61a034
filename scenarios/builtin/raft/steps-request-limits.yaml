about: >
  The servers refuse all reads and writes for their rate limits. Operators must still see and change the raft group.
topics: [raft]
topology: {servers: 3}
steps:
  - {do: reload, at: servers, file: limits.hcl, body: 'limits { request_limits { mode = "enforcing" read_rate = 0 write_rate = 0 } }'}
  - {http: GET /v1/kv/a, at: follower, status: 429}
  - {http: GET /v1/operator/autopilot/health, at: follower, want: '{"Healthy": true}', within: 30s}
  - {http: GET /v1/operator/raft/configuration, at: follower}
  - {http: PUT /v1/operator/autopilot/configuration, at: follower, body: '{"MaxTrailingLogs": 300}'}
  - {http: GET /v1/operator/autopilot/configuration, want: '{"MaxTrailingLogs": 300}'}
  - {http: POST /v1/operator/raft/transfer-leader}
  - {do: reload, at: servers, file: limits.hcl, body: ''}
