about: >
  An agent gets the node ID of another one, as a cloned machine does. Its join must fail, and say why.
topics: [discovery]
topology: {servers: 1, agents: 2}
steps:
  - {http: PUT /v1/agent/join/s1, at: a2}
  - {http: GET /v1/agent/self, at: a1, save: original}
  - {do: reload, at: a2, file: clone.hcl, body: 'node_id = "{{original.Config.NodeID}}"'}
  - {do: stop, at: a2}
  - {do: start, at: a2}
  - {http: PUT /v1/agent/join/s1, at: a2, status: 500, want: conflicting node ID}
seeds: 1
