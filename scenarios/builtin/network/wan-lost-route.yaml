about: >
  One server of dc1 loses its route to dc2, and later one of dc2 its route to dc1. Their requests must
  take a detour through another server, and no write may be applied twice.
topics: [network, datacenters]
topology: {servers: 3, clients: 1}
datacenters:
  - {region: us-east-1}
  - {region: eu-west-1}
workload: {rate: 2, keys: 1}
recovery: {write: 10s}
duration: 95s
faults:
  - {kind: partition, target: random, with: dc2, at: 15s, for: 32s, jitter: 2s}
  - {kind: reject, target: dc2-s2, with: dc1, port: server, connections: outbound, at: 62s}
