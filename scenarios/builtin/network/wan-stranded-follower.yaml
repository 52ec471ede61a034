about: >
  A firewall keeps a follower of dc1 from calling its leader, whose heartbeats go on. The servers of dc2
  that send their requests to this follower must move to another server.
topics: [network, datacenters]
topology: {servers: 3, clients: 1}
datacenters:
  - {region: us-east-1}
  - {region: eu-west-1}
workload: {rate: 2, keys: 1}
duration: 50s
faults:
  - {kind: reject, target: follower, with: leader, port: server, connections: outbound, at: 15s, jitter: 2s}
