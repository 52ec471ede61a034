name: site-lossy-network
about: >
  The network loses 30 % of its packets for a minute. Are healthy nodes marked as failed, and do events still arrive?
  Requests take seconds, but gossip's redundancy delivers nearly every event.
topics: [sites, gossip]
topology: {servers: 3, agents: 24, clients: 3, zones: [east, north, west]}
config: {}
workload: {rate: 5, via: agents, event_senders: 1}
duration: 100s
faults:
  - {kind: loss, rate: 30%, at: 30s, for: 60s}
recovery: {brief: true, write: 90s, services: 180s}
limits: {false_failures: 2, events_missed: 5%}
seeds: 1
