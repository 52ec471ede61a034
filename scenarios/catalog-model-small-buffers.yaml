about: >
  As catalog-model, but the server has room for only one large request or response at a time. It refuses others with
  status 429, even without a fault. The reference model must allow that, and still check all other responses.
topics: [discovery]
topology: {servers: 1, clients: 1}
agent:
  sizes: {request_buffer_size: 256, response_buffer_size: 256}
workload: {rate: 1, keys: 1, clerks: 12}
duration: 30s
recovery: {brief: true}
seeds: 3
