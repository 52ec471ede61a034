about: >
  The whole tour of a site with ACLs, encryption and two datacenters of three servers, without random faults.
topics: [access, datacenters]
topology: {servers: 3, agents: 1, clients: 1}
datacenters: [{region: us-east-1}, {region: eu-west-1, servers: 3}]
agent: {encryption: rotating}
workload: {rate: 2, tenants: 1}
duration: 15s
recovery: {brief: true, tour: true}
seeds: 6
