about: A site with TLS, gossip encryption and ACLs. Every text that must stay out of a run contains "private".
topology: {servers: 3, agents: 3, clients: 3, zones: [east, north, west]}
network: {rtt: rtt.csv}
config:
  servers: [common.hcl, server.json, {performance: {raft_multiplier: 2}}]
  agents: [common.hcl, client.d]
  all: {gossip_lan: {suspicion_mult: 6}, retry_interval: 2s}
workload: {rate: 9, via: agents, timeout: 2s}
duration: 45s
faults:
  - {kind: partition, shape: isolate, target: east, at: 20s, for: 6s}
  - {kind: restart, target: [a2, s2], stagger: 5s, at: 32s, for: 4s}
recovery: {brief: true}
