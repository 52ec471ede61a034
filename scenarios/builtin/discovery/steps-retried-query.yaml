about: >
  A server that stops abruptly may send the result of a blocking query, but not the end of the response. The client agent then
  retries, and the client must get nothing of the first result.
topics: [discovery]
topology: {servers: 1, agents: 1}
schedule: {kind: walk}
steps:
  - {watch: /v1/catalog/services, at: a1}
  - {http: PUT /v1/catalog/register, body: '{"Node": "n", "Address": "192.0.2.1", "Service": {"Service": "web"}}'}
  - {do: restart}
  - {http: PUT /v1/catalog/deregister, body: '{"Node": "n"}'}
  - {http: PUT /v1/catalog/register, body: '{"Node": "n", "Address": "192.0.2.1", "Service": {"Service": "web"}}'}
  - {do: restart}
  - {http: PUT /v1/catalog/deregister, body: '{"Node": "n"}'}
  - {http: PUT /v1/catalog/register, body: '{"Node": "n", "Address": "192.0.2.1", "Service": {"Service": "web"}}'}
  - {do: restart}
  - {http: PUT /v1/catalog/deregister, body: '{"Node": "n"}'}
  - {http: PUT /v1/catalog/register, body: '{"Node": "n", "Address": "192.0.2.1", "Service": {"Service": "web"}}'}
  - {do: restart}
  - {http: PUT /v1/catalog/deregister, body: '{"Node": "n"}'}
  - {http: PUT /v1/catalog/register, body: '{"Node": "n", "Address": "192.0.2.1", "Service": {"Service": "web"}}'}
  - {do: restart}
  - {http: PUT /v1/catalog/deregister, body: '{"Node": "n"}'}
  - {http: PUT /v1/catalog/register, body: '{"Node": "n", "Address": "192.0.2.1", "Service": {"Service": "web"}}'}
  - {do: restart}
  - {http: PUT /v1/catalog/deregister, body: '{"Node": "n"}'}
