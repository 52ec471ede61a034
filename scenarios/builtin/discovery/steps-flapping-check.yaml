about: >
  A check fails and recovers within a second. The time of its last change must be the same after a replay of the log.
topics: [discovery]
topology: {servers: 1}
stepwise: {models: true}
steps:
  - &up {http: PUT /v1/catalog/register, body: '{"Node": "n", "Address": "a", "Service": {"Service": "web"}, "Check": {"Name": "c", "Status": "passing"}}'}
  - {wait: 5s}
  - {http: PUT /v1/catalog/register, body: '{"Node": "n", "Address": "a", "Check": {"Name": "c", "Status": "critical"}}'}
  - *up
  - {do: restart}
