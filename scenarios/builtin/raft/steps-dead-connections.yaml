about: >
  Former leaders keep connections that are reset later. Each transfer of the leadership must still succeed at once.
topics: [raft]
topology: {servers: 3, agents: 1}
steps:
  # A transfer succeeds even after a lost election. So a check serves as a timer, with a TTL below the election timeout.
  - {http: PUT /v1/agent/check/register, at: a1, body: '{"Name": "timer", "TTL": "800ms"}'}
  - {do: transfer}
  - {do: transfer}
  - &reset {http: GET /v1/status/leader, at: a1, cut: response} # resets all connections of the servers
  - &startTimer {http: PUT /v1/agent/check/pass/timer, at: a1}
  - &transfer {http: POST /v1/operator/raft/transfer-leader}
  - &inTime {http: GET /v1/agent/checks, at: a1, want: '{"timer": {"Status": "passing"}}'}
  - {wait: 300ms}
  - &led {http: 'GET /v1/status/leader?stale', want: ':8300'}
  - *reset
  - *startTimer
  - *transfer
  - *inTime
  - {wait: 300ms}
  - *led
