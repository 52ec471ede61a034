about: >
  Reads with near must wake like any others, and a prepared query must list the nearest instances first. Empty lists
  must not be null.
topics: [discovery]
topology: {servers: 1}
stepwise: {models: true}
steps:
  - {http: GET /v1/health/checks/model-web}
  - {watch: '/v1/health/service/model-web?near=model-c'}
  - {http: PUT /v1/catalog/register, body: '{"Node": "model-a", "Address": "a", "Service": {"Service": "model-web"}}'}
  - {http: PUT /v1/catalog/register, body: '{"Node": "model-b", "Address": "b", "Service": {"Service": "model-web"}}'}
  - {http: PUT /v1/catalog/register, body: '{"Node": "model-c", "Address": "c", "Service": {"Service": "model-web"}}'}
  - {http: POST /v1/query, body: '{"Name": "model-q", "Service": {"Service": "model-web", "Near": "model-b"}, "DNS": {"TTL": "1s"}}'}
  - &all {http: GET /v1/query/model-q/execute}
  - *all
  - *all
  - &first {http: 'GET /v1/query/model-q/execute?limit=1'}
  - *first
  - *first
  - {http: 'GET /v1/query/model-q/execute?limit=1&near=model-c'}
