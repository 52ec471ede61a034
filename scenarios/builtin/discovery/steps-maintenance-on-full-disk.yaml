about: >
  A machine whose disk is full is taken out of service. The request reports that this is not saved. Once a repetition has succeeded,
  the maintenance survives a power failure.
topics: [discovery, disks]
topology: {servers: 1, agents: 1}
steps:
  - {http: PUT /v1/agent/service/register, at: a1, body: '{"Name": "web"}'}
  - {do: fill-disk, at: a1}
  - {http: 'PUT /v1/agent/maintenance?enable=true', at: a1, status: 500, want: is not saved}
  - {http: 'GET /v1/health/service/web?passing', want: '[]', within: 2s}
  - {do: heal}
  - {http: 'PUT /v1/agent/maintenance?enable=true', at: a1}
  - {do: power, at: a1}
  - {http: GET /v1/agent/checks, at: a1, want: '{"_node_maintenance": {"Status": "critical"}}'}
