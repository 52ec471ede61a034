about: >
  A firewall closes the server port of a follower, whose gossip still works. The leader's gauges, which the packaged alerts use,
  must show that.
topics: [raft]
topology: {servers: 3}
steps:
  - &healthy {http: 'GET /v1/agent/metrics?format=prometheus', want: "\nconsul_autopilot_healthy 1\n", within: 60s}
  - &tolerant {<<: *healthy, want: "\nconsul_autopilot_failure_tolerance 1\n"}
  - {do: block-rpc, at: follower}
  - {http: PUT /v1/kv/a, body: one, want: 'true'}
  - {<<: *healthy, want: "\nconsul_autopilot_healthy 0\n", within: 12s}
  - {<<: *healthy, want: "\nconsul_autopilot_failure_tolerance 0\n", within: 1s}
  - {http: 'GET /v1/agent/members?filter=Status!=1', want: '[]'}
  - {do: heal}
  - *healthy
  - *tolerant
