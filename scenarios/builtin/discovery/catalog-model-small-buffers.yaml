about: >
  Clients send random requests about the catalog to agents that have room for only one large request or response at a
  time. The agents refuse others with status 429, even without a fault. The reference model must allow that, but no
  refusal of a request that is alone.
topics: [discovery]
topology: {servers: 1, agents: 1, clients: 1}
agent:
  sizes: {request_buffer_size: 256, response_buffer_size: 256}
workload: {rate: 1, keys: 1, clerks: 12}
duration: 30s
recovery: {brief: true}
seeds: 3
