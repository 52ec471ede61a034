name: site-300-agents
about: >
  A third of a site of 300 agents is cut off for two minutes. How long are its instances in DNS, and how long does the
  site take to agree again? A run takes minutes.
topics: [sites]
topology: {servers: 5, agents: 300, clients: 3, zones: [east, north, west]}
config: {}
workload: {rate: 5, via: agents, event_senders: 1}
duration: 200s
faults:
  - {kind: partition, shape: isolate, target: east, at: 60s, for: 120s}
recovery: {brief: true, services: 5m}
limits: {false_failures: 0, sessions_lost: 0}
seeds: 1
