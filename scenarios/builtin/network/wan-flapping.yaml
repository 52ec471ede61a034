about: >
  The link between two datacenters flaps and loses packets, and connections are reset with requests in
  flight. No write may be applied twice, even if its response is lost.
topics: [network, datacenters]
topology: {servers: 3, clients: 1}
datacenters:
  - {region: us-west-2}
  - {region: ap-south-1}
workload: {rate: 4, keys: 1}
duration: 80s
faults:
  - {kind: flap, target: dc1, with: dc2, at: 10s, for: 20s, by: 3s, period: 5s, jitter: 2s}
  - {kind: loss, target: dc2, to: dc1, rate: 0.3, at: 32s, for: 8s}
  - {kind: reset, target: dc2, at: 55s, every: 2s, jitter: 1s}
