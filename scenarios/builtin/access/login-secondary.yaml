about: >
  Clients log in at the primary datacenter. Their tokens are local, so the secondary one must have nothing to replicate.
topics: [access, datacenters]
seeds: 1
topology: {servers: 1, clients: 1}
datacenters:
  - {region: us-east-1}
  - {region: eu-west-1, servers: 1}
workload: {rate: 1, keys: 1, logins: 1}
duration: 30s
recovery: {brief: true}
