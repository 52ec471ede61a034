about: >
  Tokens are revoked while the primary datacenter is cut off. The secondary must not lose its
  replicated tokens, must still revoke its local ones, and must replicate the other revocations when the
  link recovers.
topics: [access, datacenters]
topology: {servers: 3, clients: 1}
datacenters:
  - {region: us-east-1}
  - {region: eu-west-1}
workload: {rate: 2, keys: 1, tenants: 3}
duration: 65s
recovery: {write: 15s}
faults:
  - {kind: partition, shape: isolate, target: dc1, at: 18s, for: 20s, jitter: 3s}
