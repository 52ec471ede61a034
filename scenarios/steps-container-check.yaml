about: >
  docker exec exits with status 1 both for a warning of its command and if the container is gone. Only the warning may keep a service in DNS.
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
