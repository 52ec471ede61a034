about: >
  The datacenter nearest to dc1 becomes unreachable, and later the next one loses power. DNS must keep
  resolving prepared queries in time, from the nearest reachable datacenter that has a healthy instance.
topics: [discovery, datacenters]
topology: {servers: 1, agents: 1, clients: 1}
datacenters:
  - {region: europe-west1}
  - {region: asia-east1, servers: 1}
  - {region: us-east1, servers: 1}
  - {region: europe-north1, servers: 1}
workload: {rate: 4, keys: 1, via: agents}
duration: 55s
faults:
  - {kind: partition, shape: isolate, target: dc4, at: 12s, for: 25s, jitter: 2s}
  - {kind: power, target: dc3, at: 24s, for: 18s, jitter: 2s}
