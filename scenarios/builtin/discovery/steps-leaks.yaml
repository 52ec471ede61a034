about: >
  A client agent gets checks of several kinds and a watch, and loses them in different ways. None may keep running.
topics: [discovery]
topology: {servers: 1, agents: 1}
stepwise: {models: true}
steps:
  - {http: PUT /v1/agent/service/register, at: a1, body: '{"Name": "own-0", "Check": {"TTL": "1s", "DeregisterCriticalServiceAfter": "1m"}}'}
  - {http: PUT /v1/agent/service/register, at: a1, body: '{"Name": "own-x", "Check": {"TCP": "10.0.6.1:8001", "Interval": "2s"}}'}
  - {http: PUT /v1/agent/check/register, at: a1, body: '{"Name": "own-alias", "ServiceID": "own-x", "AliasService": "own-0"}'}
  - {do: reload, at: a1, file: watches.json, body: '{"watches": [{"type": "services", "args": ["handler", "w1"]}]}'}
  - {wait: 95s}
  - {http: PUT /v1/agent/check/deregister/own-alias, at: a1}
