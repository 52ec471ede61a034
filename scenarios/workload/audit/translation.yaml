steps:
  - {http: 'GET /v1/catalog/nodes?dc=dc2', at: s1, within: 30s}

  - http: PUT /v1/catalog/register
    at: dc2-s1
    body: >-
      {"Node": "extwan", "Address": "192.0.2.1", "TaggedAddresses": {"wan": "198.51.100.1"}, "Service": {"Service": "extwan",
      "Address": "192.0.2.2", "Port": 1, "TaggedAddresses": {"wan": {"Address": "198.51.100.2", "Port": 2}}}}
  - http: GET /v1/health/service/extwan?dc=dc2
    at: s1
    want: '[{"Node": {"Address": "198.51.100.1"}, "Service": {"Address": "198.51.100.2", "Port": 2}}]'
  - http: GET /v1/health/service/extwan?dc=dc2
    at: dc2-s1
    want: '[{"Node": {"Address": "192.0.2.1"}, "Service": {"Address": "192.0.2.2", "Port": 1}}]'
  - http: GET /v1/catalog/node/extwan?dc=dc2
    at: s1
    want: '{"Node": {"Address": "198.51.100.1"}, "Services": {"extwan": {"Address": "198.51.100.2", "Port": 2}}}'
  - http: GET /v1/catalog/service/extwan?dc=dc2
    at: s1
    want: '[{"Address": "198.51.100.1", "ServiceAddress": "198.51.100.2", "ServicePort": 2}]'
  - http: GET /v1/catalog/nodes?dc=dc2&filter=Node==extwan
    at: s1
    want: '[{"Address": "198.51.100.1"}]'
  - &query {http: POST /v1/query, at: dc2-s1, body: '{"Name": "extwan", "Service": {"Service": "extwan", "Failover": {"Datacenters": ["dc2"]}}}'}
  - {<<: *query, at: s1}
  - http: GET /v1/query/extwan/execute?dc=dc2
    at: s1
    want: '{"Nodes": [{"Node": {"Address": "198.51.100.1"}, "Service": {"Address": "198.51.100.2", "Port": 2}}]}'
  - http: GET /v1/query/extwan/execute
    at: s1
    want: '{"Nodes": [{"Node": {"Address": "198.51.100.1"}, "Service": {"Address": "198.51.100.2", "Port": 2}}]}'
  - http: GET /v1/query/extwan/execute
    at: dc2-s1
    want: '{"Nodes": [{"Node": {"Address": "192.0.2.1"}, "Service": {"Address": "192.0.2.2", "Port": 1}}]}'

  - http: PUT /v1/catalog/register
    at: dc2-s1
    body: >-
      {"Node": "extwan_ipv4", "Address": "192.0.2.1", "TaggedAddresses": {"wan_ipv4": "198.51.100.3"}, "Service": {"Service": "extwan_ipv4",
      "Address": "192.0.2.2", "Port": 1, "TaggedAddresses": {"wan_ipv4": {"Address": "198.51.100.4", "Port": 3}}}}
  - http: GET /v1/health/service/extwan_ipv4?dc=dc2
    at: s1
    want: '[{"Node": {"Address": "198.51.100.3"}, "Service": {"Address": "198.51.100.4", "Port": 3}}]'

  - http: PUT /v1/catalog/register
    at: dc2-s1
    body: >-
      {"Node": "extother", "Address": "192.0.2.1", "TaggedAddresses": {"other": "198.51.100.5"}, "Service": {"Service": "extother",
      "Address": "192.0.2.2", "Port": 1, "TaggedAddresses": {"other": {"Address": "198.51.100.6", "Port": 4}}}}
  - http: GET /v1/health/service/extother?dc=dc2
    at: s1
    want: '[{"Node": {"Address": "192.0.2.1"}, "Service": {"Address": "192.0.2.2", "Port": 1}}]'
