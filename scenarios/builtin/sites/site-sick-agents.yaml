name: site-sick-agents
about: >
  One agent is overloaded and runs for only a twentieth of the time, one hears nothing, and one loses all its UDP packets.
  Whatever gossip makes of that, no node that runs and reaches the servers may be marked as failed.
topics: [sites, gossip]
topology: {servers: 3, agents: 15, clients: 1, zones: [east, north, west]}
config: {}
workload: {rate: 2, via: agents}
duration: 110s
faults:
  - {kind: pause, target: a13, at: 20s, for: 5700ms, every: 6s}
  - {kind: partition, shape: one-way, cuts: in, target: a14, at: 20s, for: 70s}
  - {kind: partition, shape: isolate, protocol: udp, target: a15, at: 20s, for: 70s}
recovery: {brief: true}
limits: {false_failures: 0, sessions_lost: 0}
seeds: 1
