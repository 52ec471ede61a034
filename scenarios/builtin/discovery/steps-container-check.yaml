about: >
  A check in a Docker container must keep its service in DNS after a warning, but not when the container is gone. docker
  exec exits with status 1 in both cases.
topics: [discovery]
topology: {servers: 1, agents: 1}
steps:
  - {serve: script, answer: warning}
  - http: PUT /v1/agent/service/register
    at: a1
    body: '{"Name": "busy", "Check": {"DockerContainerID": "outside", "Args": ["probe", "busy"], "Interval": "1s"}}'
  - http: PUT /v1/agent/service/register
    at: a1
    body: '{"Name": "gone", "Check": {"DockerContainerID": "removed", "Args": ["probe", "gone"], "Interval": "1s", "Status": "passing"}}'
  - {wait: 3s}
  - {http: GET /v1/health/checks/busy, want: '[{"Status": "warning"}]'}
  - {http: GET /v1/health/checks/gone, want: '[{"Status": "critical"}]'}
  - {dns: gone.service.consul, want: NXDOMAIN}
