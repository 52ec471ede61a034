about: >
  New tokens are used in a secondary datacenter that has slow disks or has just restarted, and has not replicated
  them yet. A request that waits for its token to be replicated must also see the token's policies.
topics: [access, datacenters]
topology: {servers: 3, clients: 1}
datacenters:
  - {region: us-east-1}
  - {region: eu-west-1}
workload: {rate: 1, keys: 1, tenants: 3}
duration: 40s
faults:
  - {kind: disk-slow, target: dc2, by: 100ms, at: 5s, for: 20s}
  - {kind: power, target: dc2, at: 26s, for: 500ms, every: 4s}
