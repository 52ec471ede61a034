about: >
  A client agent reboots, and its network comes late, so that the server makes the first contact. Neither the event that it
  has received nor the one from before its first join may arrive again. After all agents have restarted, a new event has
  the Lamport time of an old one, and must arrive.
topics: [gossip]
topology: {servers: 1, agents: 1}
steps:
  - {do: restart, at: a1, file: retry.hcl, body: 'retry_interval = "1h"'}
  - {do: stop, at: a1}
  - {http: PUT /v1/event/fire/before-join, at: s1}
  - {wait: 45s}
  - {do: start, at: a1}
  - {wait: 5s}
  - {http: PUT /v1/event/fire/received, at: s1}
  - {http: GET /v1/event/list, at: a1, want: '[{"Name": "received"}]', within: 45s}
  - {wait: 2s}
  - {do: stop, at: a1}
  - {wait: 45s}
  - {do: cut, at: a1}
  - {do: start, at: a1}
  - {wait: 81s} # until a pause between its attempts to rejoin
  - {do: heal}
  - {wait: 35s}
  - {http: PUT /v1/event/fire/new, at: s1}
  - {http: GET /v1/event/list, at: a1, want: '[{"Name": "new"}]', within: 45s}
  - {wait: 2s}
  - {do: stop, at: a1}
  - {do: restart, at: s1}
  - {do: start, at: a1}
  - {do: heal} # waits for the cluster
  - {wait: 5s}
  - {http: PUT /v1/event/fire/renumbered, at: s1}
  - {http: GET /v1/event/list, at: a1, want: '[{"Name": "renumbered"}]', within: 45s}
