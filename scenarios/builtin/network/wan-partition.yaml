about: >
  Of three datacenters, first one link fails, and then one datacenter is isolated. Local operations must
  be unaffected. Remote ones must fail quickly once their link has been dead for 10 s, recover soon,
  and be linearizable together with the local ones.
topics: [network, datacenters]
topology: {servers: 3, clients: 1}
datacenters:
  - {region: us-east-1}
  - {region: eu-west-1}
  - {region: ap-south-1, servers: 1}
workload: {rate: 4, keys: 1}
duration: 65s
faults:
  - {kind: partition, target: dc1, with: dc2, at: 10s, for: 17s, jitter: 2s}
  - {kind: partition, shape: isolate, target: dc3, at: 32s, for: 17s, jitter: 2s}
